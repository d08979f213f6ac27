// Reads the state of a node at one time from the changes in a recording.

import type { Bookmark, CachedRead, Dot, Entry, NodeState, Lesson, Reading, Recording, Timestamp } from "../engine";
import { duration } from "../format";

export interface State {
  /** The wall clock, relative to the start of the scene. */
  wall: number;
  hybrid?: Timestamp;
  stable?: Timestamp;
  staleness?: number;
  heard: (number | null)[];
  /** The latest change of each key. Its `write` is -1 if the node no longer has an entry. */
  entries: Map<string, Entry>;
  /** Like `entries`, for the changes that would survive a crash. */
  synced: Map<string, Entry>;
  /** The keys whose tombstones the node has collected. */
  collected: Set<string>;
  /** The sequence number of each origin; see `originOf`. */
  vector: Map<string, number>;
  cache: Map<string, CachedRead>;
}

export const originOf = ({ node, incarnation }: Dot) => `${node} ${incarnation}`;

export function stateAt({ readings, entries, vector, cache }: NodeState, time: number): State {
  const past = <T extends { at: number }>(changes: T[]) => changes.filter((c) => c.at <= time);
  const reading: Reading = readings.findLast((r) => r.at <= time) ?? { at: 0, wall: 0 };
  const { at, wall, hybrid, stable, staleness, heard = [] } = reading;
  const state: State = {
    wall: wall + time - at,
    hybrid,
    stable,
    heard,
    staleness: staleness === undefined ? undefined : staleness + time - at,
    entries: new Map(),
    synced: new Map(),
    collected: new Set(),
    vector: new Map(past(vector).map((d) => [originOf(d), d.seq])),
    cache: new Map(past(cache).map((c) => [c.key, c])),
  };
  for (const e of past(entries)) {
    // A crash can remove a tombstone too, but only one that was not synced.
    if (e.write < 0 && state.synced.get(e.key)?.tombstone) state.collected.add(e.key);
    else state.collected.delete(e.key);
    state.entries.set(e.key, e);
    if (!e.unsynced) state.synced.set(e.key, e);
  }
  for (const c of state.cache.values()) if (c.until <= time) state.cache.delete(c.key);
  return state;
}

export const bookmarkAt = ({ bookmarks }: Recording, time: number, person: number) =>
  bookmarks.findLast((b) => b.at <= time && b.person === person);

/** Returns the writes that a bookmark names and that a node's version vector does not include. */
export const lacking = (state: State, { writes, dots }: Bookmark) =>
  writes.filter((_, i) => (state.vector.get(originOf(dots[i])) ?? 0) < dots[i].seq);

/** Returns one dot for each origin that appears in the run, in the order of the nodes. */
export function originsOf({ nodeStates }: Recording): Dot[] {
  const origins = new Map(nodeStates.flatMap((state) => state.vector.map((d) => [originOf(d), d])));
  return [...origins.values()].sort((a, b) => a.node - b.node || a.incarnation - b.incarnation);
}

export const originName = (lesson: Lesson, { node, incarnation }: Dot) =>
  lesson.nodes[node].name + (incarnation > 0 ? `, restart ${incarnation}` : "");

/** Formats a clock's time, which is negative before the start of the scene. */
export function clockTime(ms: number): string {
  const size = Math.abs(ms);
  let text: string;
  if (size < 10_000) text = `${size.toFixed(1)}\u00a0ms`;
  else if (size < 300_000) text = `${(size / 1000).toFixed(3)}\u00a0s`;
  else text = `${(size / 60_000).toFixed(1)}\u00a0min`;
  // A time that is rounded to 0.0 ms gets no sign.
  return ms <= -0.05 ? `−${text}` : text;
}

export const timestamp = ({ wall, logical }: Timestamp) =>
  logical > 0 ? `(${clockTime(wall)}, ${logical})` : clockTime(wall);

/** Formats a bound on staleness, rounded up so that it is still a bound. */
export const staleBy = (ms: number) => duration(10 * Math.ceil(ms / 10));

/** Says how wrong a wall clock is at a time, or returns nothing if it is right. */
export function clockError(wall: number, time: number): string | undefined {
  if (Math.abs(wall - time) >= 1) return `${duration(Math.abs(wall - time))} ${wall > time ? "ahead" : "behind"}`;
}
