// Works out what the card "Watch a write spread" shows. Times are in seconds since a client sent the write.

import type { NodePeriod, Spread, SpreadWrite } from "./types";

/** One write of one run. */
export interface Replay {
  spread: Spread;
  write: SpreadWrite;
}

export type State = "has" | "lacks" | "absent";

/** Returns the state of each node. */
export function statesAt({ arrived, absent, lost }: SpreadWrite, after: number): State[] {
  const states = arrived.map((t): State => (t !== null && t <= after ? "has" : "lacks"));
  const current = (periods: NodePeriod[] = []) => periods.filter((p) => p.from <= after && after < (p.to ?? Infinity));
  for (const { node } of current(lost)) states[node] = "lacks";
  for (const { node } of current(absent)) states[node] = "absent";
  return states;
}

export const faultsAt = ({ spread, write }: Replay, after: number) =>
  spread.faults.filter((f) => f.from <= write.at + after && write.at + after < f.to).map((f) => f.name);

/** Returns the faults that have ended since the write. */
export const healedBy = ({ spread, write }: Replay, after: number) =>
  spread.faults.filter((f) => write.at < f.to && f.to <= write.at + after).map((f) => f.name);

/** Returns how long a write waited for each node that it had to reach. The longest is its sample of `propagation`. */
export function waits({ arrived, absent }: SpreadWrite): number[] {
  const all = arrived.map((t) => t ?? Infinity);
  for (const { node, from } of absent ?? []) all[node] = Math.min(all[node], from);
  return all;
}

/**
 * Returns the times at which a node changes its state. A node that waits in vain does so until the run ends. A disk that is
 * lost and restored after the write has spread does not prolong the replay.
 */
function changes({ spread, write }: Replay): number[] {
  const took = Math.max(...waits(write));
  const losses = (write.lost ?? []).filter((p) => p.from < took || p.to === null).flatMap((p) => [p.from, p.to ?? Infinity]);
  return [...waits(write), ...losses].map((t) => (t === Infinity ? spread.end - write.at : t));
}

const highest = <T>(items: T[], score: (item: T) => number) => items.reduce((a, b) => (score(b) > score(a) ? b : a));

/** Returns the choices of a write. Each has the write of every run that is nearest in time, which is usually the same. */
export const choicesOf = (spreads: Spread[]): Replay[][] =>
  highest(spreads, (s) => s.writes.at(-1)!.at * s.writes.length).writes.map(({ at }) =>
    spreads.map((spread) => ({ spread, write: highest(spread.writes, (w) => -Math.abs(w.at - at)) })),
  );

/** Returns the slowest choice by the geometric mean over its runs, so that no slow variant decides alone. */
export const slowest = (choices: Replay[][]) =>
  highest(choices, (replays) => replays.reduce((product, r) => product * Math.max(...waits(r.write)), 1));

/** The number of steps of the slider. */
export const steps = 200;

/** A longer wait between two changes takes only as much of the slider as this one. */
const longestWait = 0.4;

/** Returns the time at each position of the slider, and the position that makes the most telling still picture. */
export function pace(replays: Replay[]): { times: number[]; still: number } {
  const moments = [0, ...replays.flatMap(changes)].sort((a, b) => a - b);
  const end = moments.at(-1)!;
  const marks = [0]; // where each moment is on the slider
  for (let i = 1; i < moments.length; i++) marks.push(marks[i - 1] + Math.min(moments[i] - moments[i - 1], longestWait));

  const times = Array.from({ length: steps + 1 }, (_, step) => {
    const mark = (step / steps) * marks.at(-1)!;
    const next = marks.findIndex((m) => m > mark);
    if (next < 0) return end;
    const share = (mark - marks[next - 1]) / (marks[next] - marks[next - 1]);
    return moments[next - 1] + share * (moments[next] - moments[next - 1]);
  });

  // A fault that holds a write back is usually still active after a third of the time. Otherwise half of the nodes have it.
  const isHeldBack = replays.some((r) => faultsAt(r, end / 3).length > 0);
  const telling = isHeldBack ? end / 3 : moments[Math.floor(moments.length / 2)];
  return { times, still: times.findIndex((t) => t >= telling) };
}
