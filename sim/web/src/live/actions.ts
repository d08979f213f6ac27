// What the buttons for regions, links and nodes do. Each injects one fault, or heals the faults that it names.

import { list } from "../format";
import { describeFault, faults, send, type Fault } from "./api";
import { isCut, nodesOf, selected, type Cluster, type Link, type Node } from "./cluster";

export interface Action {
  name: string;
  heals?: boolean;
  run: () => Promise<unknown>;
}

/** Injects a fault. By default it lasts until it is healed, or for the longest time that the server allows. */
export const inject = (fault: Fault, duration = "24h") => send("POST", faults, { ...fault, for: duration });

/** Heals the given faults, or all faults if ids is empty. */
export const heal = (ids: string[]) => send("DELETE", `${faults}?${new URLSearchParams(ids.map((id) => ["id", id]))}`);

/**
 * Returns the action that heals those of `causes` that are exactly what `name` speaks of. A fault from the command line can
 * cover more, and ends only as a whole. If there are only such faults, the action names them too, and asks first.
 */
function healing(name: string, causes: Fault[], isExact: (fault: Fault) => boolean): Action {
  const exact = causes.filter(isExact);
  if (exact.length > 0) return { name, heals: true, run: () => heal(exact.map((f) => f.id)) };
  const all = list(causes.map(describeFault));
  return {
    name: `${name} by healing ${all}`,
    heals: true,
    run: async () => causes.length > 0 && confirm(`Heal ${all}?`) && heal(causes.map((f) => f.id)),
  };
}

const isOnly = (cluster: Cluster, names: string[] | undefined, nodes: Node[]) =>
  selected(cluster, names).every((n) => nodes.includes(n));

const cutting = (cluster: Cluster, links: Link[]) =>
  cluster.faults.filter((f) => links.some((l) => l.cutBy.includes(f.id)));

/** Returns the action that cuts a region off or reconnects it, if the UI controls its links. */
export function regionAction(cluster: Cluster, region: string): Action | undefined {
  const links = cluster.links.filter((l) => l.from === region || l.to === region);
  if (links.length === 0) return undefined;
  if (!links.every(isCut)) {
    return {
      name: `Cut off ${region}`,
      run: () => inject({ id: `isolate-${region}`, do: "net.isolate", on: [region] }),
    };
  }
  const isSide = (names?: string[]) => isOnly(cluster, names, nodesOf(cluster, region));
  const isOwn = (f: Fault) =>
    f.groups ? f.groups.length === 2 && f.groups.some(isSide) : [f.on, f.from, f.to].some(isSide);
  return healing(`Reconnect ${region}`, cutting(cluster, links), isOwn);
}

/** Returns the action that cuts one direction of a link, or heals it. */
export function linkAction(cluster: Cluster, link: Link): Action {
  const { from, to, ms } = link;
  const name = `Link from ${from} to ${to}, ${ms.toFixed(0)} ms`;
  if (!isCut(link))
    return { name, run: () => inject({ id: `${from}-to-${to}`, do: "net.cut", from: [from], to: [to] }) };
  const isOwn = (f: Fault) =>
    isOnly(cluster, f.from, nodesOf(cluster, from)) && isOnly(cluster, f.to, nodesOf(cluster, to));
  return { ...healing(name, cutting(cluster, [link]), isOwn), name: `${name}, cut` };
}

/** Returns the action that crashes or restarts a node. A node that serves the UI itself has none. */
export function nodeAction(cluster: Cluster, node: Node): Action | undefined {
  const { name, admin, condition } = node;
  if (!admin || condition === "left") return undefined;
  const crashes = cluster.faults.filter(
    (f) => ["proc.crash", "proc.stop"].includes(f.do) && selected(cluster, f.on).includes(node),
  );
  if (crashes.length > 0) return healing(`Restart ${name}`, crashes, (f) => isOnly(cluster, f.on, [node]));
  if (condition === "down") return undefined; // for example, its container is stopped
  return { name: `Crash ${name}`, run: () => inject({ id: `crash-${name}`, do: "proc.crash", on: [name] }) };
}
