// What the live view has seen since the page was opened. Nodes keep no history, so rates and events are
// derived from the differences between successive states of the cluster.

import { list } from "../format";
import { describeExperiment, type Status } from "./api";
import { isCut, isFailing, otherFaults, type Cluster } from "./cluster";

/** The number of seconds that the charts show. */
export const span = 120;
export const maxEvents = 200;

/** The least and the most seconds that a sample covers. After a longer pause, as in a hidden tab, the charts have a gap. */
const shortest = 1;
const longest = 10;
/**
 * An event is late if the page has looked away between two states that are more seconds apart than
 * this.
 */
const longestPoll = 3;

/** The activity of the nodes during the `seconds` before `at`, which is in ms since the epoch. */
export interface Sample {
  at: number;
  seconds: number;
  /** By the name of the node. `requests` is an increase, and is missing if the node did not report it. */
  nodes: Map<string, { staleness: number | null; behind: number | null; requests?: number }>;
}

export interface Event {
  id: number;
  at: Date;
  /** The page has not been watching, so the event may have happened long before `at`. */
  late: boolean;
  text: string;
  bad: boolean;
}

/** Both lists are in the order of time. */
export interface History {
  samples: Sample[];
  events: Event[];
}

let history: History = { samples: [], events: [] };
let previous: Cluster | undefined; // the latest state
let sampled: Cluster | undefined; // the state at the end of the latest sample
let lastId = 0;
let lookedAway = 0; // in ms since the epoch

/**
 * Notes a break in the polls: the page is hidden, shows another tab, or gets no response. A slow
 * poll is none.
 */
export function lookAway() {
  lookedAway = Date.now();
}

/** Adds the current state of the cluster, and returns the history. */
export function observe(now: Cluster): History {
  let { samples, events } = history;
  const at = now.seen.getTime();
  const seconds = (at - (sampled?.seen.getTime() ?? 0)) / 1000;
  if (seconds >= shortest || seconds < 0) {
    const nodes = sampled && seconds > 0 && seconds <= longest ? measure(sampled, now) : new Map();
    samples = [...samples.filter((s) => s.at >= at - 1000 * span && s.at < at), { at, seconds, nodes }];
    sampled = now;
  }
  const before = previous?.seen.getTime() ?? at;
  const late = lookedAway >= before && at - before > 1000 * longestPoll;
  const found = changes(previous, now).map(([text, bad]) => ({
    id: ++lastId,
    at: now.seen,
    late,
    text,
    bad,
  }));
  const retracted = retractedVerdict(previous, now);
  if (retracted) {
    const entry = events.findLast((e) => e.text === retracted);
    events = events.filter((e) => e !== entry);
  }
  if (found.length > 0) events = [...events, ...found].slice(-maxEvents);
  previous = now;
  history = { samples, events };
  return history;
}

/** Returns the earlier status of the same process. A restart resets the totals of a node. */
const earlierStatus = (before: Cluster, status?: Status) =>
  before.nodes.find((n) => status && n.status?.id === status.id && n.status.started === status.started)?.status;

function measure(before: Cluster, now: Cluster): Sample["nodes"] {
  const nodes: Sample["nodes"] = new Map();
  for (const { name, condition, staleness_seconds: staleness, behind, status } of now.nodes) {
    // A process without an earlier status has started during this sample, so all of its traffic belongs to it.
    const earlier = earlierStatus(before, status);
    const requests = status && status.traffic.requests - (earlier?.traffic.requests ?? 0);
    const stopped = condition === "down" || condition === "left";
    if (!stopped || requests) nodes.set(name, { staleness, behind, requests });
  }
  return nodes;
}

type Change = [text: string, bad: boolean];

/** The events of a node that the log shows, by their names in node/event.go and gossip/event.go. */
const notable: Record<string, Change> = {
  write_downgraded: ["A write was acknowledged before its region had it", true],
  write_unconfirmed: ["A write did not reach its level in time", true],
  clock_skew_detected: ["The clock was found to be wrong", true],
  clock_skew_resolved: ["The clock was found to be right again", false],
  disk_full: ["The disk became full", true],
  disk_space_recovered: ["The disk got free space again", false],
  snapshot_needed: ["A catch-up by snapshot began", false],
  snapshot_installed: ["A catch-up by snapshot ended", false],
  replica_mismatch: ["Two replicas have different data", true],
};

/** Under traffic, these events recur at every poll. The log reports each again only after `repeatAfter` ms. */
const frequent = ["write_downgraded", "write_unconfirmed"];
export const repeatAfter = 30_000;
const reportedAt = new Map<string, number>();

/** Describes what has changed between two states. The first state is compared with a cluster that has no trouble. */
function changes(before: Cluster | undefined, now: Cluster): Change[] {
  const found: Change[] = [];
  const earlier = before ? otherFaults(before) : [];
  const active = otherFaults(now);
  const healed = earlier.filter((f) => !active.includes(f));
  const injected = active.filter((f) => !earlier.includes(f));
  if (healed.length > 0) found.push([`Healed: ${some(healed)}.`, false]);
  if (injected.length > 0) found.push([`${before ? "Injected" : "Active"}: ${some(injected)}.`, true]);

  const { partition, writes } = now.summary;
  if (partition && partition !== before?.summary.partition) found.push([partition, true]);
  // The summary also omits a partition while all nodes behind it are down.
  if (before?.links.some(isCut) && !now.links.some(isCut)) found.push(["The partition has ended.", false]);
  const late = writes === "late";
  if (late !== (before?.summary.writes === "late")) {
    found.push([`Writes ${late ? "exceed" : "no longer exceed"} the propagation bound.`, late]);
  }
  return before ? [...found, ...nodeChanges(before, now), ...experimentChanges(before, now)] : found;
}

function experimentChanges({ experiment: before }: Cluster, { experiment: now }: Cluster): Change[] {
  if (!now || (now.id === before?.id && (!now.verdict || now.verdict === before.verdict))) return [];
  return [[describeExperiment(now), Boolean(now.verdict) && !now.passed]];
}

/** Returns the log's text for an experiment that was taken for dead, and has now been heard again. */
function retractedVerdict(before: Cluster | undefined, { experiment: now }: Cluster): string | undefined {
  const earlier = before?.experiment;
  if (!earlier?.verdict || earlier.id !== now?.id || earlier.verdict === now.verdict) return undefined;
  return describeExperiment(earlier);
}

function nodeChanges(before: Cluster, now: Cluster): Change[] {
  const found: Change[] = [];
  for (const node of now.nodes) {
    const earlier = before.nodes.find((n) => n.id === node.id) ?? before.nodes.find((n) => n.name === node.name);
    if (earlier?.status && !earlierStatus(before, node.status)) {
      found.push([`${node.name} has restarted.`, false]);
    } else if (earlier?.condition !== node.condition) {
      found.push([`${node.name} ${node.condition === "left" ? "has" : "is"} ${node.condition}.`, isFailing(node)]);
    }
  }
  for (const gone of before.nodes) {
    if (!now.nodes.some((n) => n.id === gone.id || n.name === gone.name)) found.push([`${gone.name} has left.`, false]);
  }
  for (const [event, [text, bad]] of Object.entries(notable)) {
    const nodes = now.nodes.filter(
      ({ status }) => status && status.events[event] > (earlierStatus(before, status)?.events[event] ?? 0),
    );
    const isRepeat = frequent.includes(event) && now.seen.getTime() - (reportedAt.get(event) ?? 0) < repeatAfter;
    if (nodes.length === 0 || isRepeat) continue;
    reportedAt.set(event, now.seen.getTime());
    found.push([`${text} at ${some(nodes.map((n) => n.name))}.`, bad]);
  }
  return found;
}

/** Lists up to three items, and counts the others. */
export const some = (items: string[]) =>
  list(items.length > 3 ? [...items.slice(0, 2), `${items.length - 2} others`] : items);

/** The figures of some nodes in one sample. Each is null if none of the nodes has it. */
export interface Figures {
  /** Client requests per second, at all of the nodes together. */
  requests: number | null;
  /** The most writes that one of the nodes is known to lack. */
  behind: number | null;
  /** The highest staleness in seconds. */
  staleness: number | null;
}

export function figuresOf(sample: Sample | undefined, names: string[]): Figures {
  const nodes = names.flatMap((name) => sample?.nodes.get(name) ?? []);
  const requests = nodes.flatMap((n) => n.requests ?? []);
  const behind = nodes.flatMap((n) => n.behind ?? []);
  const staleness = nodes.flatMap((n) => n.staleness ?? []);
  return {
    requests: requests.length > 0 ? requests.reduce((a, b) => a + b) / sample!.seconds : null,
    behind: behind.length > 0 ? Math.max(...behind) : null,
    staleness: staleness.length > 0 ? Math.max(...staleness) : null,
  };
}
