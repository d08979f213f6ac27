// The nodes, and how far behind each one is.

import { Card, Problem } from "../controls";
import { city } from "../map/places";
import { isDown, nodesOf, staleness, type Cluster, type Node } from "./cluster";

export function Nodes({ cluster }: { cluster: Cluster }) {
  return (
    <Card title="Regions and nodes" class="full">
      <p class="note"><i>Stale</i> means that the node may be missing the writes of the last few seconds, up to the time shown. <i>Behind</i> counts the writes that it is known to be missing. A node can take 15 s to notice a partition.</p>
      {cluster.missing.length > 0 && <Problem text={`Missing: ${cluster.missing.join(", ")}. Reads become staler until these members return.`} />}
      <div class="regions">
        {cluster.regions.map((region) => <div key={region}><h3>{city(region)} {city(region) !== region && <small>{region}</small>}</h3><ul class="lines">{nodesOf(cluster, region).map(item)}</ul></div>)}
      </div>
    </Card>
  );
}

const item = (n: Node) => (
  <li key={n.name}>
    <p class="spread">{n.name} <span class={isDown(n) ? "bad" : "note"}>{n.state}</span></p>
    <p class="note">{n.behind > 0 && <b class="bad">{n.behind} behind, </b>}{[staleness(n.staleness), ...n.details].join(", ")}</p>
    <p class="note">
      {n.api?.replace("http://", "")}
      {n.admin !== undefined && <> <a href={`${n.admin}admin/v1/status`} aria-label={`status of ${n.name}`}>status</a> <a href={`${n.admin}metrics`} aria-label={`metrics of ${n.name}`}>metrics</a></>}
    </p>
  </li>
);
