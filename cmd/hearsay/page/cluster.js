// The state of the cluster, from the statuses of its nodes.

import { plural } from "./draw.js";

export async function fetchCluster() {
  const { regions, statuses, links, absent, profile } = await (await fetch("/v1/cluster")).json();
  const all = Object.values(statuses);
  return {
    regions: regions.map((r) => ({ ...r, nodes: r.nodes.map((n) => ({ ...n, ...describe(statuses[n.id], all) })) })),
    links: (links ?? []).map((l) => ({ from: l.From, to: l.To, delay_ms: l.Delay / 1e6, cut: l.CutBy !== null, cutBy: l.CutBy ?? [] })),
    absent: absent ?? [],
    profile,
    lost: all.reduce((sum, s) => sum + (s.events.update_lost ?? 0), 0),
  };
}

function describe(status, all) {
  const lag = missing(status, all);
  const connected = (status.peers ?? []).filter((p) => p.connected).length;
  return {
    ready: !status.not_ready,
    why: status.not_ready?.replace(/^(node: )?not ready: /, ""),
    left: status.state === "removed",
    stale: status.freshness.staleness_seconds,
    behind: lag.reduce((sum, l) => sum + l.writes, 0),
    details: [
      ...lag.map((l) => `${l.writes} of ${l.writer}`),
      ...(connected < all.length - 1 ? [`connected to ${connected} of ${plural(all.length - 1, "other")}`] : []),
    ],
  };
}

// missing counts the writes that some node has and this one lacks, by their writers.
function missing(status, all) {
  const origin = (dot) => `${dot.node} ${dot.incarnation}`;
  const have = new Map((status.version_vector ?? []).map((dot) => [origin(dot), dot.seq]));
  const lag = new Map();
  for (const dot of all.flatMap((s) => s.version_vector ?? [])) {
    const writes = dot.seq - (have.get(origin(dot)) ?? 0);
    if (writes > (lag.get(origin(dot))?.writes ?? 0)) {
      lag.set(origin(dot), { writes, writer: all.find((s) => s.id === dot.node)?.name ?? dot.node });
    }
  }
  return [...lag.values()];
}
