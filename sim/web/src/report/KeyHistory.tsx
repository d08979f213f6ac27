// The history of one key, as a space-time diagram.

import { useMemo, useState } from "preact/hooks";
import { Card, Select } from "../controls";
import { plural } from "../format";
import { nameOf } from "./assertions";
import { paint } from "../chart/charts";
import { Diagram } from "../diagram/Diagram";
import type { Arrow, Bar, Call, Figure } from "../diagram/figure";
import type { Legend } from "../diagram/shapes";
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
const versionColors = 5; // --s1 to --s5
const versionColor = (version: number) => paint(`s${(Math.max(version - 1, 0) % versionColors) + 1}`);

/** Reports whether a read missed a write that was acknowledged before the read began. */
const isStale = (read: KeyEvent, writes: KeyEvent[]) =>
  writes.some((w) => w.version > read.version && w.at < w.until && w.until < read.at);

/** The number of sessions that get a lane. The operations of the others are marks on the lanes of the nodes. */
const maxSessions = 4;

const legend: Legend = {
  bar: "the version that a node has",
  write: "a version reaches a node, perhaps through others",
  call: "request, response",
  square: "write",
  ring: "read",
  crossed: "read that missed an acknowledged write",
};

function figureOf({ history, from, span }: View): Figure {
  const to = from + span;
  const ms = (seconds: number) => 1000 * seconds;
  const events = history.events.filter((e) => from <= e.at && e.at <= to);
  const writes = history.events.filter(isWrite);
  const operations = events.filter((e) => e.kind !== "held");
  const isWrong = (e: KeyEvent) => !isWrite(e) && (e.in_witness || isStale(e, writes));
  // The sessions that take part in a violation are the first to get a lane.
  const notable = [...operations.filter((e) => e.in_witness), ...operations.filter(isWrong)];
  const sessions = [...new Set(notable.map((e) => e.session))].filter((s) => s >= 0).slice(0, maxSessions);
  const nodes = [...new Set(history.events.map((e) => e.node))].sort((a, b) =>
    a.localeCompare(b, "en", { numeric: true }),
  );
  const lane = (e: KeyEvent) => sessions.length + nodes.indexOf(e.node);
  const version = (e: KeyEvent) => (e.version ? `v${e.version}` : "nothing");

  const calls = operations.map((e): Call => {
    const client = sessions.indexOf(e.session);
    const texts =
      client >= 0
        ? {
            client,
            request: isWrite(e) ? `${e.kind} ${version(e)}` : e.kind,
            response: isWrite(e) ? undefined : version(e),
          }
        : { request: isWrite(e) ? `${e.kind} ${version(e)}` : "" };
    return {
      ...texts,
      server: lane(e),
      invoked: ms(e.at),
      returned: ms(e.until),
      write: isWrite(e),
      bad: isWrong(e),
      colour: e.version ? versionColor(e.version) : undefined,
      title:
        `At ${e.at.toFixed(6)} s, a ${e.kind} on ${e.node}` +
        `${e.session < 0 ? "" : ` by session ${e.session}`} ${isWrite(e) ? "writes" : "finds"} ${version(e)}.`,
    };
  });
  const arrows = events.flatMap((e): Arrow | [] => {
    const write = e.kind === "held" && writes.findLast((w) => w.version === e.version && w.node !== e.node);
    if (!write) return [];
    const title =
      `${version(e)} reaches ${e.node} at ${e.at.toFixed(6)} s, ${time(e.at - write.at)} after it was written ` +
      `on ${write.node}.`;
    return {
      from: lane(write),
      to: lane(e),
      sent: ms(write.at),
      arrives: ms(e.at),
      weight: "write",
      colour: versionColor(e.version),
      title,
    };
  });
  // A node keeps the newest version that has reached it.
  const bars: Bar[] = [];
  const newest = new Map<string, Bar & { version: number }>();
  for (const e of history.events) {
    const before = newest.get(e.node);
    if (e.kind !== "held" || e.at > to || (before && before.version >= e.version)) continue;
    if (before) before.to = ms(e.at);
    const bar = {
      lane: lane(e),
      from: ms(e.at),
      to: Infinity,
      colour: versionColor(e.version),
      label: version(e),
      version: e.version,
    };
    newest.set(e.node, bar);
    bars.push(bar);
  }
  return {
    lanes: [...sessions.map((s) => ({ name: `session ${s}`, client: true })), ...nodes.map((name) => ({ name }))],
    window: [ms(from), ms(to)],
    calls,
    arrows,
    bars: bars.filter((b) => b.to > ms(from)),
    bands: [],
  };
}

const describeKey = (k: Key) =>
  `${k.name}${k.violates ? `: violates “${nameOf(k.violates)}”` : ""}, ${plural(k.versions, "version")}`;

export function KeyHistory({ keys }: { keys: Key[] }) {
  const [view, setView] = useState(() => initialView(keys[0]));
  const { history } = view;
  const figure = useMemo(() => figureOf(view), [view]);
  return (
    <Card
      id="key-history"
      title="History of a key"
      about={
        "Versions are numbered from the oldest. Up to twelve nodes have a lane, " +
        "and so have a few sessions whose reads missed a write."
      }
    >
      <div class="row">
        <Select label="Key" value={history} set={(k) => setView(initialView(k))} options={keys} name={describeKey} />
        <Select
          label="Period"
          value={view.span}
          set={(span) => setView({ ...view, span })}
          options={spans}
          name={time}
        />
        <label class="field">
          Start
          <input
            type="range"
            step="any"
            min={earliest(history)}
            max={history.events.at(-1)!.at}
            value={view.from}
            onInput={(e) => setView({ ...view, from: e.currentTarget.valueAsNumber })}
          />
        </label>
      </div>
      <Diagram figure={figure} title={`History of ${history.name}`} legend={legend} />
      <DataTable
        rows={history.events}
        columns={[
          ["at (s)", (e) => e.at],
          ["until (s)", (e) => e.until],
          ["node", (e) => e.node],
          ["event", (e) => e.kind],
          ["version", (e) => e.version || null],
          ["session", (e) => (e.session < 0 ? null : e.session)],
        ]}
      />
    </Card>
  );
}
