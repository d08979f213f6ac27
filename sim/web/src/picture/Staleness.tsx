// The bound on staleness: how a node computes it from the others' promises, and how it grows and shrinks.

import { stateAt } from "../inside/state";
import { colour } from "../map/colours";
import { partitionColour, partitionsOf } from "./partitions";
import type { PictureProps } from "./props";
import { Curve, Key, Mark, Plot, rectangle, type Point } from "./Plot";

const boundColour = colour(2);

/** Rounds up, so that a bound stays a bound. The tolerance is for the error of floating-point sums. */
const roundedUp = (ms?: number) => (ms === undefined ? "?" : `${Math.ceil(ms - 1e-6)}\u00a0ms`);

export function Staleness({ run, time }: PictureProps) {
  const { lesson, recording } = run;
  const { bound } = recording;
  if (!bound) return null;

  const read = recording.operations[bound.read];
  const here = lesson.nodes[read.node].name;
  const states = recording.nodeStates[read.node];
  // The bound is a sawtooth: it grows with the time from each reading until the next one.
  const teeth = states.readings.map(({ at, staleness }, i) =>
    [at, states.readings[i + 1]?.at ?? recording.duration].map((t): Point => [t, (staleness ?? Infinity) + t - at]),
  );
  const highest = Math.max(...teeth.map(([, [, peak]]) => peak).filter(Number.isFinite));
  // The scale of the axis would give the answer away.
  const top = run.started ? 1.25 * highest : recording.duration;
  const partitions = partitionsOf(recording);

  const now = run.started ? stateAt(states, time) : undefined;
  const ages = lesson.nodes.map((_, node) => {
    const heard = now?.heard[node];
    return typeof heard === "number" ? Math.max(0, now!.wall - heard) : undefined;
  });
  const oldest = ages.includes(undefined) ? undefined : Math.max(...(ages as number[]));

  return (
    <div class="mechanism">
      <div class="state">
        <p class="heading">Age of each node’s last promise</p>
        <small>Each status promises {here}: “All my future writes will be stamped later than this time.”</small>
        <dl class="sum">
          {lesson.nodes.map(({ name }, node) => (
            <>
              <dt>{name}</dt>
              <dd>
                <i
                  style={{ width: `${(100 * (ages[node] ?? 0)) / (highest - bound.margin)}%`, background: boundColour }}
                />
                {roundedUp(ages[node])}
              </dd>
            </>
          ))}
        </dl>
        <div class={now ? "conditions" : "conditions unknown"}>
          <p>
            <span>The oldest</span> {roundedUp(oldest)}
          </p>
          <p>
            <span>+ margin for wrong clocks</span> {roundedUp(bound.margin)}
          </p>
          <p>
            <b>= stale by at most</b> <b>{roundedUp(now?.staleness)}</b>
          </p>
        </div>
      </div>
      <Plot
        run={run}
        time={time}
        title={`How stale ${here} is, over time`}
        times={[0, recording.duration]}
        values={[0, top]}
        legend={
          <>
            <Key shape="line" colour={boundColour}>
              the bound that it states
            </Key>
            <Key shape="area" colour="var(--edge)">
              real staleness, unknown to it
            </Key>
            {partitions.length > 0 && (
              <Key shape="area" colour={partitionColour}>
                partition
              </Key>
            )}
          </>
        }
      >
        {partitions.map((span) => (
          <Curve shape="area" colour={partitionColour} points={rectangle(span, [0, top])} />
        ))}
        {bound.lags.map(({ from, to }) => {
          const end = Math.min(to, recording.duration);
          const triangle = rectangle([from, end], [0, end - from]).toSpliced(1, 1);
          return <Curve shape="area" colour="var(--edge)" points={triangle} />;
        })}
        <Curve shape="line" colour={boundColour} points={teeth.flat().map(([at, ms]) => [at, Math.min(ms, 2 * top)])} />
        <Mark point={[read.returned, stateAt(states, read.returned).staleness ?? top]}>
          <circle r="5.5" fill={boundColour} stroke="var(--card)" stroke-width="1.5" />
        </Mark>
        <Mark point={[read.returned, top]}>
          <text class="strong" x="-.4em" y="1.2em" text-anchor="end">
            {lesson.people[read.person]} reads
          </text>
        </Mark>
      </Plot>
    </div>
  );
}
