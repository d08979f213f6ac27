// The map of a live cluster. When a write of the watched key arrives at a node, the map replays its route in slow motion.

import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { has, reducedMotion } from "../features";
import { useFrames } from "../hooks";
import { clamp } from "../map/layout";
import { WorldMap, type Way } from "../map/WorldMap";
import { nodeAction, regionAction } from "./actions";
import type { Change, Key } from "./api";
import { faultsAt, isCut, isFailing, linkOf, nodesOf, responds, staleness, type Cluster, type Node } from "./cluster";
import { colourOf, distinguish } from "./colours";
import { describeEntry, entriesOf, Held, profileOf, shownBy, valuesOf, type ReplicasByNode } from "./Replicas";
import { NoValue } from "./Value";

const slowMotion = 15; // a replay takes this many times as long as the delay of its link
const shortestReplay = 400; // ms
const longestReplay = 2500; // ms

/** The replay of a write's way to a region. It lasts for `ms`, during which the region still shows the replicas of `before`. */
interface Arrival extends Way {
  colour: string;
  start: number;
  ms: number;
  before: ReplicasByNode;
}

function arrivals(cluster: Cluster, before: ReplicasByNode, after: ReplicasByNode, start: number): Arrival[] {
  return cluster.nodes.flatMap(({ name, region: to }) => {
    const entry = after.get(name)?.holds;
    const from = cluster.nodes.find((n) => n.name === entry?.from)?.region;
    if (!entry || !from || from === to) return [];
    const isNew = before.has(name) && entry.write.version !== before.get(name)!.holds?.write.version;
    if (!isNew) return [];
    return {
      from,
      to,
      colour: colourOf(entry.write),
      start,
      ms: clamp(slowMotion * (linkOf(cluster, from, to)?.ms ?? 0), shortestReplay, longestReplay),
      before,
    };
  });
}

/** Returns the arrivals that are being replayed, and redraws the caller while there are any. */
function useArrivals(cluster: Cluster, replicas: ReplicasByNode, subject?: Key) {
  const key = JSON.stringify(subject);
  const last = useRef({ key, replicas, flying: [] as Arrival[] });
  const now = performance.now();
  const all =
    key === last.current.key && !reducedMotion()
      ? [...last.current.flying, ...arrivals(cluster, last.current.replicas, replicas, now)]
      : [];
  const flying = all.filter((a) => now < a.start + a.ms);
  last.current = { key, replicas, flying };
  const [, redraw] = useState(0);
  useFrames(flying.length > 0, () => redraw((n) => n + 1));
  return flying.map((a) => ({ ...a, share: (now - a.start) / a.ms }));
}

const scissors = "M6 4a2 2 0 1 0 0 .1M6 12a2 2 0 1 0 0 .1M5.6 5.2L14 12M5.6 10.8L14 4";
const power = "M8 2v6M4.8 4.2a5 5 0 1 0 6.4 0";
const undo = "M6 2L3 5l3 3M3 5h6a4 4 0 0 1 0 8H5";

const Icon = ({ path }: { path: string }) => (
  <svg viewBox="0 0 16 16" aria-hidden="true">
    <path d={path} />
  </svg>
);

/**
 * With more regions than this the labels are smaller, and with more nodes a label shows only their colours. Up to
 * `rows` nodes have a row each, with a button that crashes them.
 */
const roomy = { regions: 5, nodes: 4, rows: 2 };

/** A card names this many faults. The sheet Faults has all. */
const maxFaults = 4;

const shortNames: Partial<Record<Node["condition"], string>> = { connected: "up", "not connected": "no link" };

interface Props {
  cluster: Cluster;
  replicas: ReplicasByNode;
  subject?: Key;
  change: Change;
  read: (node: Node) => void;
  /** Replaces the hints above the map. */
  children?: ComponentChildren;
}

export function LiveMap({ cluster, replicas, subject, change, read, children }: Props) {
  const onMap = (way: Way) => cluster.regions.includes(way.from) && cluster.regions.includes(way.to);
  const flying = useArrivals(cluster, replicas, subject).filter(onMap);
  const isSilent =
    Object.keys(cluster.summary.cut_off).length > 0 ||
    cluster.nodes.some((n) => n.condition === "down" || n.condition === "not connected") ||
    cluster.regions.some((r) => nodesOf(cluster, r).every(isFailing));
  const crowded = cluster.regions.length > roomy.regions;
  const hasRows = (region: string) => !crowded && nodesOf(cluster, region).length <= roomy.rows;
  const crashing = cluster.regions.some(hasRows) ? "a power button crashes a node" : "you can crash a node under Nodes";

  const hasProfile = (profileOf(replicas) ?? cluster.profile ?? "fast") !== "fast";
  /** Under a profile, the values do not wait for the replay, because the stripes must say what a read gets now. */
  function shownAt(node: Node) {
    const before = responds(node) && !hasProfile ? flying.find((a) => a.to === node.region)?.before : undefined;
    return (before ?? replicas).get(node.name);
  }
  distinguish(cluster.nodes.flatMap((n) => entriesOf(shownAt(n))).map((entry) => entry.write));

  function heading(region: string) {
    const action = regionAction(cluster, region);
    if (!action) return <b title={region}>{region}</b>;
    return (
      <button class="region" aria-label={action.name} title={action.name} onClick={() => change(action.run)}>
        <b>{region}</b>
        <Icon path={action.heals ? undo : scissors} />
      </button>
    );
  }
  function chip(node: Node) {
    const replica = shownAt(node);
    const text = replica ? describeEntry(shownBy(replica)) : (shortNames[node.condition] ?? node.condition);
    const value = replica ? (
      <Held entry={shownBy(replica)} others={valuesOf(replicas)} inert />
    ) : (
      <NoValue text={text} />
    );
    // A fault of the whole region marks only its card.
    const isShared = (fault: string) =>
      nodesOf(cluster, node.region).every((n) => faultsAt(cluster, n).includes(fault));
    const own = faultsAt(cluster, node).filter((fault) => !isShared(fault));
    const troubles = isFailing(node) ? [node.condition, ...own] : own;
    const look = troubles.length > 0 ? "failing" : "";
    const remarks = replica?.hidden ? [`hides a newer write: ${describeEntry(replica.holds)}`, ...troubles] : troubles;
    const name = `Read at ${node.name}: ${text}${remarks.length > 0 ? ` (${remarks.join(", ")})` : ""}`;
    return replica ? (
      <button
        class={replica.hidden ? `${look} hiding` : look}
        aria-label={name}
        title={name}
        onClick={() => read(node)}
      >
        {value}
      </button>
    ) : (
      <span class={look} title={`${node.name}: ${node.condition}`}>
        {value}
      </span>
    );
  }
  function row(node: Node) {
    const action = nodeAction(cluster, node);
    return (
      <div key={node.id} class="chips">
        {chip(node)}
        {action && (
          <button class="power" aria-label={action.name} title={action.name} onClick={() => change(action.run)}>
            <Icon path={action.heals ? undo : power} />
          </button>
        )}
      </div>
    );
  }
  function label(region: string) {
    const nodes = nodesOf(cluster, region);
    const cutOff = cluster.summary.cut_off[region];
    const faults = [...new Set(nodes.flatMap((n) => faultsAt(cluster, n)))];
    const running = nodes.filter((n) => responds(n) || n.condition === "connected");
    const ofReplicas = staleness(...running.map((n) => n.staleness_seconds));
    const freshness = running.length === 0 ? "no response" : `${ofReplicas}${hasProfile ? " + profile" : ""}`;
    return (
      <>
        {!hasRows(region) ? (
          <div class={nodes.length > roomy.nodes ? "chips many" : "chips"}>{nodes.map(chip)}</div>
        ) : (
          nodes.map(row)
        )}
        {(cutOff || faults.length === 0) && <small class={cutOff ? "cut-off" : ""}>{cutOff ?? freshness}</small>}
        {faults.slice(0, maxFaults).map((fault) => (
          <small class="fault">{fault}</small>
        ))}
        {faults.length > maxFaults && <small class="fault">and {faults.length - maxFaults} more</small>}
      </>
    );
  }
  return (
    <div class={crowded ? "world crowded" : "world"}>
      <WorldMap
        regions={cluster.regions}
        heading={heading}
        label={label}
        cuts={cluster.links.filter(isCut).filter(onMap)}
        flights={flying}
      />
      {children || (
        <div class="note">
          <p>
            {has("cluster")
              ? `Click a value to read it there. The scissors cut a region off, and ${crashing}.`
              : `Each box is a region with its nodes, as ${cluster.nodes[0].name} sees them. It cannot see the values of other nodes.`}
          </p>
          <div class="hints">
            <p class={isSilent || hasProfile || !has("cluster") || reducedMotion() ? "idle" : ""}>
              The map replays each write in slow motion, so a read can be ahead of it.
            </p>
            <p class={hasProfile && !isSilent ? "" : "idle"}>
              A striped value hides a newer one. The profile adds to the staleness.
            </p>
            <p class={isSilent ? "" : "idle"}>
              Staleness grows everywhere, because a silent node may have new writes
              {has("lessons") && (
                <>
                  : <a href="#no-news">lesson 11</a>
                </>
              )}
              .
            </p>
          </div>
        </div>
      )}
    </div>
  );
}
