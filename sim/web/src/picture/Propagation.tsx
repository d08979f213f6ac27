// The propagation bound: each write waits for its batch while its deadline approaches, and a reader sees it or misses it.

import type { Transit } from "../engine";
import { Value } from "../map/WorldMap";
import { partitionColour, partitionsOf } from "./partitions";
import type { PictureProps } from "./props";
import { Curve, Key, Mark, Plot, rectangle } from "./Plot";

/** The picture has room for this many writes. It omits earlier ones. */
const maxWrites = 6;

const seconds = (ms: number) => `${Number((Math.max(0, ms) / 1000).toFixed(1))}\u00a0s`;

export function Propagation({ run, time, colours }: PictureProps) {
  const { lesson, recording } = run;
  const { propagation, operations, duration } = recording;
  if (!propagation) return null;

  const { bound, alarms } = propagation;
  const here = lesson.nodes[propagation.node].name;
  const transits = propagation.transits.slice(-maxWrites);
  const reads = propagation.reads.map((i) => operations[i]);
  const pastReads = reads.filter((o) => o.returned <= time);
  const batches = new Set(propagation.transits.map((t) => t.arrives).filter((at) => at <= time));
  const alarmed = alarms.some(({ from, to }) => from <= time && time < to);
  const hasAlarmed = alarms.some(({ from }) => from <= time); // until then, the word would give an answer away
  const partitions = partitionsOf(recording);
  const nameOf = (t: Transit) => operations[t.write].value || "deletion";

  // Each write has a row of height 1 around its index, with the first at the top. The reads and the alarm follow.
  const labels = [...transits.map(nameOf), "reads", hasAlarmed ? "alarm" : ""];
  const readRow = transits.length;
  const rows: [number, number] = [labels.length - 0.5, -0.5];
  const bar = (from: number, to: number, row: number) =>
    rectangle([from, Math.min(to, duration)], [row - 0.3, row + 0.3]);

  function status({ write, sent, arrives }: Transit) {
    const age = Math.min(time, arrives) - operations[write].returned;
    if (time < operations[write].returned) return "";
    if (arrives <= time) return <span class={age > bound ? "odd" : "good"}>arrived after {seconds(age)}</span>;
    if (time >= operations[write].returned + bound) return <b class="bad">overdue</b>;
    return `${time < sent ? "waits" : "on its way"}, ${seconds(bound - age)} left`;
  }
  function lane({ write, arrives }: Transit, row: number) {
    const written = operations[write].returned;
    const end = `${(100 * Math.min(bound, duration - written)) / duration}%`;
    return (
      <>
        <Mark point={[written, row]}>
          <line class="deadline" x2={end} stroke-dasharray="5 4" />
          {written + bound <= duration && <line class="deadline" x1={end} x2={end} y1="-.5em" y2=".5em" />}
        </Mark>
        <Curve shape="area" colour={colours[write]} points={bar(written, arrives, row)} />
      </>
    );
  }

  return (
    <div class="mechanism">
      <div class="state">
        <p class="heading">
          Due in {here} within {seconds(bound)}
        </p>
        <dl>
          {transits.map((t) => (
            <>
              <dt>
                <Value text={nameOf(t)} colour={colours[t.write]} />
              </dt>
              <dd>{status(t)}</dd>
            </>
          ))}
        </dl>
        <div class={run.started ? "conditions" : "conditions unknown"}>
          <p>
            <span>Stale reads</span>
            <b>
              {pastReads.filter((o) => o.stale).length} of {pastReads.length}
            </b>
          </p>
          <p>
            <span>Batches with writes</span> <b>{batches.size}</b>
          </p>
          <p class={hasAlarmed ? "" : "unknown"}>
            <span>{here}’s alarm</span> <b class={alarmed ? "bad" : ""}>{alarmed ? "on" : "off"}</b>
          </p>
        </div>
      </div>
      <Plot
        run={run}
        time={time}
        title={`How long ${here} lacks each write`}
        times={[0, duration]}
        values={rows}
        ticks={labels.map((label, row) => [row, label])}
        legend={
          <>
            <Key shape="dashed" colour="var(--ink)">
              time until the deadline
            </Key>
            {partitions.length > 0 && (
              <Key shape="area" colour={partitionColour}>
                partition
              </Key>
            )}
            <li>
              <b class="good">✓</b> fresh <b class="bad">✗</b> stale
            </li>
          </>
        }
      >
        {partitions.map((span) => (
          <Curve shape="area" colour={partitionColour} points={rectangle(span, rows)} />
        ))}
        {transits.map(lane)}
        {reads.map(({ returned, stale }) => (
          <Mark point={[returned, readRow]}>
            <text class="verdict" y=".35em" text-anchor="middle" style={{ fill: stale ? "var(--bad)" : "var(--good)" }}>
              {stale ? "✗" : "✓"}
            </text>
          </Mark>
        ))}
        {alarms.map(({ from, to }) => (
          <Curve shape="area" colour="var(--bad)" points={bar(from, to, readRow + 1)} />
        ))}
      </Plot>
    </div>
  );
}
