// Questions to a recording.

import type { Fault, Lesson, Message, Operation, Recording } from "../engine";
import { colour, grey } from "../map/WorldMap";

/** More nodes are drawn without texts and chart. */
export const maxDetailed = 10;

export const regionOf = (lesson: Lesson, node: number) => lesson.regions[lesson.nodes[node].region].id;

/** Returns the colour of each write, by operation. Writes that set the scene are grey. */
export function coloursOf({ operations }: Recording): string[] {
  let writes = 0;
  return operations.map((o) => (o.invoked >= 0 && (o.do === "put" || o.do === "delete") ? colour(writes++) : grey));
}

export const holdingAt = ({ holdings }: Recording, time: number, node: number, key: string) =>
  holdings.findLast((h) => h.at <= time && h.node === node && h.key === key);

/** A fault that lasts to the end is still shown there. */
export const faultsAt = ({ faults, duration }: Recording, time: number) => faults.filter((f) => f.at <= time && (time < f.at + f.for || f.at + f.for >= duration));

export const inFlight = (m: Message, time: number) => m.sent <= time && time < m.arrives;

export const isOdd = (o: Operation) => o.stale || o.lost || o.outcome !== "ok";

export const keysOf = ({ holdings }: Recording) => [...new Set(holdings.map((h) => h.key))];

/** The words for a node under a fault. */
export const conditions: Partial<Record<Fault["do"], string>> = { isolate: "cut off", freeze: "frozen", kill: "no power", skew: "wrong clock" };
