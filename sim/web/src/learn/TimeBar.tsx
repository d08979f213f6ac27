// The playback controls, and a chart of each node's values over time.

import { useMemo } from "preact/hooks";
import { duration } from "../format";
import { grey } from "../map/WorldMap";
import type { Recorded } from "./run";
import { conditions, isOdd, maxDetailed } from "./scene";

const speeds = [1, 0.25, 4];
const notches = 500; // positions of the slider

const icons = {
  "To the start": "M3 3h2v10H3zM14 3v10L6 8z",
  "Step back": "M10 2l1.5 1.5L7 8l4.5 4.5L10 14 4 8z",
  "Play": "M4 2l10 6-10 6z",
  "Pause": "M4 3h3v10H4zM9 3h3v10H9z",
  "Step forward": "M6 2L4.5 3.5 9 8l-4.5 4.5L6 14l6-6z",
  "To the end": "M11 3h2v10h-2zM2 3v10l8-5z",
};

const button = (name: keyof typeof icons, onClick: () => void) => (
  <button aria-label={name} title={name} onClick={onClick}><svg viewBox="0 0 16 16" aria-hidden="true"><path d={icons[name]} /></svg></button>
);

interface Props { run: Recorded; keys: string[]; colours: string[] }

export function TimeBar(props: Props) {
  const { lesson, recording, pace, time, seek, playing, toggle, speed, setSpeed, watched } = props.run;
  const share = pace.toFilm(time) / pace.length;
  const chart = useMemo(() => <Chart {...props} />, [recording]);
  return (
    <div class="timebar">
      <div class="transport">
        {button("To the start", () => seek(0))}
        {button("Step back", () => seek(pace.steps.findLast((t) => t < time) ?? 0))}
        {button(playing ? "Pause" : "Play", toggle)}
        {button("Step forward", () => seek(pace.steps.find((t) => t > time) ?? time))}
        {button("To the end", () => seek(Infinity))}
        <button aria-label={`Speed ${speed}×`} title="Speed" onClick={() => setSpeed(speeds[(speeds.indexOf(speed) + 1) % speeds.length])}>{speed}×</button>
        <small>Short moments are stretched, long waits are shortened.</small>
      </div>
      <input type="range" aria-label="Time" aria-valuetext={duration(time)} max={notches} value={Math.round(notches * share)}
        onInput={(e) => seek(pace.toTime((e.currentTarget.valueAsNumber / notches) * pace.length))} />
      {lesson.nodes.length <= maxDetailed && (
        <>
          <div class="names" aria-hidden="true">{lesson.nodes.map((n) => <span>{n.name}</span>)}</div>
          <div class="chart" aria-hidden="true" onClick={(e) => seek(pace.toTime((e.offsetX / e.currentTarget.clientWidth) * pace.length))}>
            {chart}
            <i class={watched ? "watched" : ""} style={{ left: `${100 * share}%` }} />
          </div>
          <small class="key" aria-hidden="true">Bars: the value on each server. Slanted lines: messages. Rings: responses, red if something went wrong.</small>
        </>
      )}
    </div>
  );
}

function Chart({ run: { lesson, recording, pace }, keys, colours }: Props) {
  const { faults, holdings, messages } = recording;
  const operations = recording.operations.filter((o) => o.invoked >= 0);
  const [lane, band] = [30, 10]; // px
  const x = (time: number) => `${(100 * pace.toFilm(time)) / pace.length}%`;
  const y = (node: number) => (node + 0.7) * lane;
  const line = (from: number, to: number, y1: number, y2 = y1) => ({ x1: x(from), x2: x(to), y1, y2 });
  const stripe = band / keys.length;
  return (
    <svg height={lane * lesson.nodes.length}>
      {faults.filter((f) => conditions[f.do]).map((f) => (
        <g class="bad">
          <line {...line(f.at, f.at + f.for, y(f.node) - 6)} stroke="var(--bad-soft)" stroke-width={lane - 2} />
          <text x={x(f.at)} dx="3" y={y(f.node) - 9}>{conditions[f.do]}</text>
        </g>
      ))}
      {lesson.nodes.map((_, n) => <line {...line(0, Infinity, y(n))} stroke="var(--line)" stroke-width={band} />)}
      {/* Each value is drawn to the end of the run, and later values paint over it. */}
      {holdings.filter((h) => keys.includes(h.key)).map((h) => (
        <line {...line(h.at, Infinity, y(h.node) - band / 2 + stripe * (keys.indexOf(h.key) + 0.5))} stroke={h.value ? colours[h.write] : "var(--line)"} stroke-width={stripe} />
      ))}
      {messages.filter((m) => m.sent >= 0 && !m.lost).map((m) => <line {...line(m.sent, m.arrives, y(m.from), y(m.to))} stroke={colours[m.writes.at(-1)!] ?? grey} opacity="0.6" />)}
      {operations.map((o, i) => (
        <g class={isOdd(o) ? "operation bad" : "operation"}>
          <line {...line(o.invoked, o.returned, y(o.node) - 7)} />
          <circle cx={x(o.returned)} cy={y(o.node)} r="4.5" />
          {operations.slice(0, i).findLast((p) => p.node === o.node)?.person !== o.person && <text x={x(o.returned)} dx="-3" text-anchor="end" y={y(o.node) - 11}>{lesson.people[o.person]}</text>}
        </g>
      ))}
    </svg>
  );
}
