// The state of the cluster, from the gateway of `hearsay dev` or `hearsay console`, or from one node's admin port.

import { has } from "../features";
import { recall, remember } from "../storage";
import {
  byVersion,
  describeFault,
  faultName,
  faults,
  get,
  type Entry,
  type Experiment,
  type Fault,
  type LatestWrite,
  type NodeSummary,
  type Status,
  type Summary,
} from "./api";

export interface Node extends NodeSummary {
  /** The path prefix of the node's admin API, if the UI can reach it. */
  admin?: string;
  /** The URL of the node's client API. */
  api?: string;
  /** The node's own status, if the UI can reach it. */
  status?: Status;
}

export interface Link {
  from: string;
  to: string;
  ms: number;
  cutBy: string[];
}

export interface Cluster {
  regions: string[];
  nodes: Node[];
  links: Link[];
  summary: Summary;
  latest?: LatestWrite;
  faults: Fault[];
  /** A counter that changes with each conflict. */
  conflicts: number;
  profile?: string;
  experiment?: Experiment;
  /** The time until which the page knows of a fault of a clock, in ms since 1970. */
  clocksWrongUntil: number;
  /** The time at which this state was requested. */
  seen: Date;
}

export async function fetchCluster(): Promise<Cluster> {
  const seen = new Date();
  const [view, chaos] = await Promise.all([
    has("cluster") ? fetchAll() : fetchOne(),
    has("cluster") ? get<{ faults: Fault[] }>(faults) : { faults: [] },
  ]);
  const statuses = view.nodes.flatMap((n) => n.status ?? []);
  return {
    ...view,
    regions: [...new Set(view.nodes.map((n) => n.region))],
    latest: statuses
      .flatMap((s) => s.latest_write ?? [])
      .sort(byVersion)
      .at(-1),
    faults: chaos.faults.map((f) => byRegion(f, view.nodes)),
    conflicts: statuses.reduce((sum, s) => sum + (s.events.conflict_resolved ?? 0), 0),
    clocksWrongUntil: trackClockFaults(chaos.faults),
    seen,
  };
}

const clocksKey = "hearsay.clocks-wrong-until";
let clocksWrongUntil = Number(recall(clocksKey));

function trackClockFaults(active: Fault[]): number {
  const until = active.some((f) => f.do.startsWith("clock.")) ? Infinity : Math.min(clocksWrongUntil, Date.now());
  if (until !== clocksWrongUntil) remember(clocksKey, String(until));
  clocksWrongUntil = until;
  return until;
}

// This mirrors state in node/server/console.
interface DevCluster {
  regions: { nodes: { id: string; api: string }[] | null }[];
  statuses: Status[];
  links: { From: string; To: string; Delay: number; CutBy: string[] | null }[] | null;
  summary: Summary;
  profile: string;
  experiment?: Experiment;
}

const nanosecondsPerMs = 1e6;

async function fetchAll() {
  const { regions, statuses, links, summary, profile, experiment } = await get<DevCluster>("v1/cluster");
  const ports = new Map(regions.flatMap((r) => r.nodes ?? []).map((n) => [n.id, n.api]));
  const nodes = summary.nodes.map((n): Node => {
    const status = statuses.find((s) => s.id === n.id);
    return status ? { ...n, status, api: ports.get(n.name), admin: `nodes/${n.name}/` } : n;
  });
  return {
    nodes,
    links: (links ?? []).map((l) => ({ from: l.From, to: l.To, ms: l.Delay / nanosecondsPerMs, cutBy: l.CutBy ?? [] })),
    summary,
    profile,
    experiment,
  };
}

async function fetchOne() {
  const [status, summary] = await Promise.all([get<Status>("admin/v1/status"), get<Summary>("admin/v1/summary")]);
  const nodes = summary.nodes.map((n): Node => {
    const port = status.peers?.find((p) => p.id === n.id)?.api;
    return n.id === status.id ? { ...n, status, admin: "" } : { ...n, api: port && `http://${port}` };
  });
  return { nodes, links: [], summary };
}

/** Replaces the nodes of whole regions in a fault by those regions. An experiment always lists the nodes. */
function byRegion(fault: Fault, nodes: Node[]): Fault {
  if (!fault.do.startsWith("net.") && fault.on?.length === 1) return fault;
  function shorten(names: string[]) {
    const isWhole = (region: string) => nodes.every((n) => n.region !== region || names.includes(n.name));
    return [...new Set(names.map((name) => nodes.find((n) => n.name === name && isWhole(n.region))?.region ?? name))];
  }
  const { on, from, to, groups } = fault;
  return {
    ...fault,
    on: on && shorten(on),
    from: from && shorten(from),
    to: to && shorten(to),
    groups: groups?.map(shorten),
  };
}

/** Returns the nodes that some names of a fault stand for. Without names, that is all of them. */
export const selected = (cluster: Cluster, names?: string[]) =>
  cluster.nodes.filter((n) => !names || names.includes(n.name) || names.includes(n.region));

export const isCut = (link: Link) => link.cutBy.length > 0;

/**
 * Reports whether a fault appears as cut links between regions. It does not consult `cutBy`, because links and faults
 * come from two requests, between which a fault can begin or end.
 */
function cutsLinks({ links, regions }: Cluster, fault: Fault): boolean {
  const names = [fault.on, fault.from, fault.to, fault.groups?.flat()].flatMap((names) => names ?? []);
  const cuts = ["net.cut", "net.isolate", "net.partition"].includes(fault.do);
  const isWithinRegion = names.length > 1 && new Set(names).size === 1;
  return cuts && !isWithinRegion && links.length > 0 && names.every((name) => regions.includes(name));
}

/** Returns the faults that the summary does not already report as a partition or as a node that is down. */
const unreported = (cluster: Cluster) => cluster.faults.filter((f) => f.do !== "proc.crash" && !cutsLinks(cluster, f));

const isReverse = (f: Fault, g: Fault) =>
  f !== g && faultName(f) === faultName(g) && `${f.from} ${f.to}` === `${g.to} ${g.from}`;

/** Describes the unreported faults. The two directions of a link count as one. */
export const otherFaults = (cluster: Cluster) =>
  unreported(cluster).flatMap((f, i, all) => {
    const reverse = f.from && f.to ? all.findIndex((g) => isReverse(f, g)) : -1;
    if (reverse < 0) return describeFault(f);
    return reverse < i ? [] : describeFault({ ...f, groups: [f.from!, f.to!] });
  });

/**
 * Names the faults that the map marks at a node. One between two sides is marked on the smaller side, or on both. A crash
 * shows as "down" instead, and a cut between regions as a cross.
 */
export function faultsAt(cluster: Cluster, node: Node): string[] {
  function isMarked(f: Fault) {
    const sides = (f.groups ?? [f.on, f.from, f.to]).map((names) => selected(cluster, names));
    return sides.some((side) => side.includes(node) && sides.every((other) => side.length <= other.length));
  }
  const marked = unreported(cluster).filter(isMarked);
  const times = (f: Fault) => marked.filter((g) => describeFault(g) === describeFault(f)).length; // equal faults add up
  return marked.map((f) => (times(f) > 1 ? `${times(f)} × ${faultName(f)}` : faultName(f)));
}

export const isFailing = (node: Node) => ["down", "not ready", "not connected"].includes(node.condition);
export const isReady = (node: Node) => node.condition === "ready";
/** Reports whether the node is a running member that the UI can reach. */
export const responds = (node: Node) => isReady(node) || node.condition === "not ready";
export const nodesOf = (cluster: Cluster, region: string) => cluster.nodes.filter((n) => n.region === region);
export const linkOf = (cluster: Cluster, from: string, to: string) =>
  cluster.links.find((l) => l.from === from && l.to === to);

/** Describes the largest of the given staleness values. It rounds up, because staleness must never be understated. */
export function staleness(...seconds: (number | null)[]): string {
  const worst = Math.max(...seconds.map((s) => s ?? NaN));
  return Number.isNaN(worst) ? "staleness unknown" : `${atMost(worst)} stale`;
}

export const atMost = (seconds: number) => `≤\u00a0${(Math.ceil(10 * seconds) / 10).toFixed(1)}\u00a0s`;

export const msBetween = (earlier: string, later: string) => Math.max(0, Date.parse(later) - Date.parse(earlier));

/**
 * Returns the ms that an entry took to its node, if that is known. It is the difference of two clocks, so it is unknown for
 * a write from before the end of a clock's fault. A node also forgets the time when it restarts.
 */
export function travelTime({ clocksWrongUntil }: Cluster, { write, arrived }: Entry): number | undefined {
  // One of the two clocks may have been ahead, so the earlier time counts.
  if (!arrived || Math.min(Date.parse(write.at), Date.parse(arrived)) <= clocksWrongUntil) return undefined;
  return msBetween(write.at, arrived);
}
