// Helpers that query a recording.

import type { Fault, Lesson, Message, Operation, Passage, Recording } from "../engine";
import { colour, grey } from "../map/colours";

/** A run with more nodes than this is drawn without labels. */
export const maxDetailed = 10;

/** The time just before a run begins, at which only the events that set the scene have happened. */
export const beforeStart = -Number.MIN_VALUE;

export const regionOf = (lesson: Lesson, node: number) => lesson.regions[lesson.nodes[node].region].id;

export const nodesOf = (lesson: Lesson, region: string) =>
  [...lesson.nodes.keys()].filter((n) => regionOf(lesson, n) === region);

/** Returns the colour of each write, by operation. Writes that set the scene are grey. */
export function coloursOf({ operations }: Recording): string[] {
  let writes = 0;
  return operations.map((o) => (o.invoked >= 0 && (o.do === "put" || o.do === "delete") ? colour(writes++) : grey));
}

/** Returns the faults that are active at a time. A fault that lasts until the end of the run is still active at the end. */
export const faultsAt = ({ faults, duration }: Recording, time: number) =>
  faults.filter((f) => f.at <= time && (time < f.at + f.for || f.at + f.for >= duration));

export const inFlight = (j: Passage, time: number) => j.sent <= time && time < j.arrives;

/** Reports whether an operation went wrong: it was stale, revealed a lost write, or did not succeed. */
export const isOdd = (o: Operation) => o.stale || o.lost || o.outcome !== "ok";

export const keysOf = ({ values }: Recording) => [...new Set(values.map((h) => h.key))];

/** With a single key, labels need not name it. */
export const hasSeveralKeys = ({ operations }: Recording) => operations.some((o) => o.key !== operations[0].key);

/** Returns what an operation has written or read, such as: page = “new”. A list always names its keys. */
export function quoted({ key, value, listed }: Pick<Operation, "key" | "value" | "listed">, withKey: boolean): string {
  if (listed) return listed.map((entry) => quoted(entry, true)).join(", ");
  if (!value) return "nothing";
  return withKey ? `${key}\u00a0= “${value}”` : `“${value}”`;
}

/** The label of a node that is affected by a fault. */
export const conditions: Partial<Record<Fault["do"], string>> = {
  "net.isolate": "isolated",
  "proc.pause": "frozen",
  "proc.crash": "no power",
  "clock.step": "wrong clock",
};

/** The label of a node whose link to another is affected by a fault. */
const linkConditions: Partial<Record<Fault["do"], string>> = {
  "net.cut": "no link to",
  "net.half_open": "no link to",
  "net.delay": "slow link to",
};

const linkConditionOf = (f: Fault) => (f.onlyReplication ? "slow replication to" : linkConditions[f.do]);

/** Returns the labels of the faults that affect some nodes at a time. Faults at time 0 are part of the scene before it. */
export function troublesOf(lesson: Lesson, recording: Recording, nodes: number[], time: number): string[] {
  const faults = faultsAt(recording, Math.max(0, time)).filter((f) => nodes.includes(f.node));
  const labels = faults.flatMap((fault) => {
    const label = linkConditionOf(fault);
    if (!label) return conditions[fault.do] ?? [];
    const ends = faults.filter((f) => linkConditionOf(f) === label).map((f) => lesson.nodes[f.to!].name);
    const count = new Set(ends).size;
    return `${label} ${count === 1 ? ends[0] : `${count} nodes`}`;
  });
  return [...new Set(labels)];
}

/** Returns the latest operation of each person or, before they have acted, their first one. */
export const latestOperations = ({ people }: Lesson, { operations }: Recording, time: number) =>
  people.flatMap((_, person) => {
    const own = operations.filter((o) => o.person === person && o.invoked >= 0);
    return own.findLast((o) => o.invoked <= time) ?? own[0] ?? [];
  });

/** Returns the acknowledgements that are sent to a node while a client waits there for its write. */
export function awaitedAcks({ operations, protocol }: Pick<Recording, "operations" | "protocol">): Message[] {
  const waiting = operations.filter((o) => o.begins && !o.journeys && (o.do === "put" || o.do === "delete"));
  const isAwaited = (m: Message) => waiting.some((o) => o.node === m.to && o.invoked <= m.sent && m.sent < o.returned);
  return protocol.filter((m) => m.kind === "ack" && !m.routine && isAwaited(m));
}
