// Hybrid logical clocks: the wall clocks of the writers, the hybrid clock of the last one, and the timestamps.

import type { Reading, Timestamp } from "../engine";
import { Value } from "../map/WorldMap";
import type { PictureProps } from "./props";
import { Curve, Key, Mark, Plot, type Point } from "./Plot";

/** The list has room for this many writes. */
const maxListed = 3;

const exact = (ms: number) => `${ms.toFixed(0)}\u00a0ms`;
const stampText = ({ wall, logical }: Timestamp) => `(${Math.round(wall)},\u00a0${logical})`;

/** Returns the course of a clock that follows the wall clock, but is never below the floor of the latest reading. */
function courseOf(readings: Reading[], end: number, floorOf: (r: Reading) => number | undefined): Point[] {
  return readings.flatMap((r, i) => {
    const until = readings[i + 1]?.at ?? end;
    if (until <= 0) return [];
    const floor = Math.max(r.wall, floorOf(r) ?? r.wall);
    const caughtUp = Math.min(until, r.at + floor - r.wall);
    return [r.at, caughtUp, until].map((at): Point => [at, Math.max(floor, r.wall + at - r.at)]);
  });
}

export function Clocks({ run, time, colours }: PictureProps) {
  const { lesson, recording } = run;
  const { ordering } = recording;
  if (!ordering) return null;

  const writes = ordering.writes.map((w) => ({ ...w, ...recording.operations[w.write], colour: colours[w.write] }));
  const last = writes.at(-1)!;
  const writers = writes.filter((w) => w === writes.findLast((other) => other.node === w.node));
  const listed = writes.filter((w, i) => w.write === ordering.winner || i >= writes.length - maxListed);
  const name = (node: number) => lesson.nodes[node].name;
  const readings = (node: number) => recording.nodeStates[node].readings;

  // The axes start at a round time, and leave about a third of room after the last write and above the highest clock.
  const start = 100 * Math.floor(writes[0].at / 100);
  const end = Math.min(recording.duration, Math.max(start + 550, last.at + 0.3 * (last.at - start)));
  const low = Math.min(start, ...writes.map((w) => w.wall));
  const high = low + 1.3 * (Math.max(end, ...writes.map((w) => w.timestamp.wall)) - low);
  const decided = time >= last.at;

  return (
    <div class="mechanism">
      <div class="state">
        <p class="heading">The highest timestamp wins</p>
        {listed.map((w) => (
          <div class={decided && w.write === ordering.winner ? "stamped winner" : "stamped"}>
            <p>
              <Value text={w.value || "deletion"} colour={w.colour} />
              <b>{decided && (w.write === ordering.winner ? "wins" : "loses")}</b>
            </p>
            <p>
              <span>{name(w.node)}’s wall clock</span> {w.at <= time ? exact(w.wall) : "?"}
            </p>
            <p>
              <span>Timestamp</span> <b>{w.at <= time ? stampText(w.timestamp) : "?"}</b>
            </p>
          </div>
        ))}
      </div>
      <Plot
        run={run}
        time={time}
        title="What the clocks show, against true time"
        times={[start, end]}
        values={[low, high]}
        legend={
          <>
            {writers.map((w) => (
              <Key shape="dashed" colour={w.colour}>
                {name(w.node)}’s wall clock
              </Key>
            ))}
            <Key shape="line" colour={last.colour}>
              {name(last.node)}’s hybrid clock
            </Key>
          </>
        }
      >
        {writers.map((w) => (
          <Curve shape="dashed" colour={w.colour} points={courseOf(readings(w.node), end, () => undefined)} />
        ))}
        <Curve shape="line" colour={last.colour} points={courseOf(readings(last.node), end, (r) => r.hybrid?.wall)} />
        <Jump run={run} node={last.node} least={(high - low) / 7} />
        {writes.map((w) => (
          <Mark point={[w.at, w.timestamp.wall]}>
            <circle r="6" fill={w.colour} stroke="var(--card)" stroke-width="1.5" />
            {writes.length <= 2 && (
              <text class="strong" x="-.5em" y="-.9em">
                {w.value.length <= 10 ? w.value : ""}
              </text>
            )}
          </Mark>
        ))}
      </Plot>
    </div>
  );
}

/** Labels the first time that a write lifts the hybrid clock of a node above its wall clock by at least `least`. */
function Jump({ run, node, least }: Pick<PictureProps, "run"> & { node: number; least: number }) {
  const jump = run.recording.nodeStates[node].readings.find((r) => r.hybrid && r.hybrid.wall - r.wall >= least);
  if (!jump) return null;
  const roomy = jump.hybrid!.wall - jump.wall > 2.5 * least; // the label fits between the two clocks
  return (
    <Mark point={[jump.at, roomy ? jump.hybrid!.wall : jump.wall]}>
      <text x={roomy ? ".4em" : "-.4em"} y="1.5em">
        {roomy ? "←" : "↑"} a write arrives
      </text>
    </Mark>
  );
}
