// The history of one key, with a lane for each node and a line from each write to the nodes that received it.

import { useState } from "preact/hooks";
import { Card, Select } from "../controls";
import { plural } from "../format";
import { nameOf } from "./assertions";
import { charWidth, Figure, paint, Ticks } from "../chart/charts";
import { linear } from "../chart/scales";
import { DataTable } from "./tables";
import type { Key, KeyEvent } from "./types";
import { time } from "../chart/units";

/** The lengths, in seconds, that the visible period can have. */
const spans = [0.2, 0.5, 1, 2, 5, 10, 20];

interface View {
  history: Key;
  from: number;
  span: number;
}

/** Returns a view that is centered on the most interesting period of a key. */
function initialView(history: Key): View {
  const span = spans.find((s) => s > history.span) ?? spans.at(-1)!;
  return { history, span, from: Math.max(earliest(history), history.at - span / 2) };
}

const earliest = (history: Key) => Math.max(0, history.events[0].at - 0.1);
const isWrite = (e: KeyEvent) => e.kind === "put" || e.kind === "delete";
const versionColor = (version: number) => paint(`s${(Math.max(version - 1, 0) % 5) + 1}`);

/** Reports whether a read missed a write that was acknowledged before the read began. */
const isStale = (read: KeyEvent, writes: KeyEvent[]) => writes.some((w) => w.version > read.version && w.at < w.until && w.until < read.at);

function Mark({ event: e, x, y, writes }: { event: KeyEvent; x: number; y: number; writes: KeyEvent[] }) {
  const color = versionColor(e.version);
  const title = <title>{e.node} {e.kind === "held" ? "received" : e.kind} {e.version ? `version ${e.version}` : "nothing"} at {e.at.toFixed(6)} s{e.session >= 0 && `, session ${e.session}`}</title>;
  if (e.kind === "held") return <circle cx={x} cy={y} r={3} fill={color}>{title}</circle>;
  if (isWrite(e)) {
    return (
      <>
        <rect x={x - 5} y={y - 5} width={10} height={10} rx={1.5} fill={color}>{title}</rect>
        <text class="name" x={x + 8} y={y - 5} style={{ fill: color }}>{e.kind === "delete" && "−"}{e.version}</text>
      </>
    );
  }
  const wrong = e.in_witness || isStale(e, writes);
  return (
    <g stroke={paint(wrong ? "bad" : "edge")} stroke-width={1.6}>
      {title}
      <circle cx={x} cy={y} r={4.5} fill={paint("card")} />
      {wrong && <path d={`M${x - 2.5} ${y - 2.5}l5 5m0 -5l-5 5`} />}
    </g>
  );
}

function Lanes({ history, from, span, width }: View & { width: number }) {
  const events = history.events.filter((e) => e.until >= from && e.at <= from + span);
  const nodes = [...new Set(events.map((e) => e.node))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const laneHeight = nodes.length > 40 ? 14 : 26, height = 40 + laneHeight * Math.max(nodes.length, 1);
  const box = { left: Math.min(150, Math.max(0, ...nodes.map((n) => n.length)) * charWidth + 12), right: width - 14, top: 20, bottom: height - 23 };
  const x = linear(from, from + span, box.left, box.right);
  const y = (node: string) => box.top + laneHeight * nodes.indexOf(node);
  const writes = history.events.filter(isWrite);
  function replication(e: KeyEvent) {
    const write = e.kind === "held" && writes.findLast((w) => w.version === e.version);
    if (!write || write.node === e.node || !nodes.includes(write.node)) return null;
    return <line x1={Math.max(box.left, x(write.at))} y1={y(write.node)} x2={x(e.at)} y2={y(e.node)} stroke={versionColor(e.version)} opacity={0.45} />;
  }
  return (
    <svg role="img" aria-label="History of one key" height={height}>
      {nodes.map((node) => <><line class="grid" x1={box.left} x2={box.right} y1={y(node)} y2={y(node)} /><text y={y(node) + 4}>{node}</text></>)}
      {!nodes.length && <text x={box.left + 8} y={24}>No events in this period.</text>}
      <Ticks box={box} x={x} format={(v) => `${Number(v.toFixed(3))} s`} />
      {events.map(replication)}
      {events.filter((e) => e.at >= from).map((e) => <Mark event={e} x={x(e.at)} y={y(e.node)} writes={writes} />)}
    </svg>
  );
}

const describeKey = (k: Key) => `${k.name}${k.violates ? `: violates “${nameOf(k.violates)}”` : ""}, ${plural(k.versions, "version")}`;

export function KeyHistory({ keys }: { keys: Key[] }) {
  const [view, setView] = useState(() => initialView(keys[0]));
  const { history } = view;
  return (
    <Card
      id="key-history"
      title="History of a key"
      about="Versions are numbered from the oldest. A square is a write, marked with a minus if it is a delete. A dot shows when a node received the version. A ring is a read, and it is red if the read missed an acknowledged write."
    >
      <div class="row">
        <Select label="Key" value={history} set={(k) => setView(initialView(k))} options={keys} name={describeKey} />
        <Select label="Period" value={view.span} set={(span) => setView({ ...view, span })} options={spans} name={time} />
        <label class="field">
          Start
          <input type="range" step="any" min={earliest(history)} max={history.events.at(-1)!.at} value={view.from} onInput={(e) => setView({ ...view, from: e.currentTarget.valueAsNumber })} />
        </label>
      </div>
      <Figure>{(width) => <Lanes {...view} width={width} />}</Figure>
      <DataTable
        rows={history.events}
        columns={[["at (s)", (e) => e.at], ["until (s)", (e) => e.until], ["node", (e) => e.node], ["event", (e) => e.kind], ["version", (e) => e.version || null], ["session", (e) => (e.session < 0 ? null : e.session)]]}
      />
    </Card>
  );
}
