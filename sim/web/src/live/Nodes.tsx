// The table of nodes, which shows how far behind each one is.

import { digits } from "../chart/units";
import { Scroll } from "../controls";
import { count } from "../format";
import { nodeAction } from "./actions";
import type { Change } from "./api";
import { atMost, isFailing, nodesOf, type Cluster, type Node } from "./cluster";
import { figuresOf, type History } from "./history";

export function Nodes({ cluster, history, change }: { cluster: Cluster; history: History; change: Change }) {
  function row(n: Node) {
    const { requests } = figuresOf(history.samples.at(-1), [n.name]);
    const action = nodeAction(cluster, n);
    return (
      <tr key={n.id}>
        <th scope="row">{n.name}</th>
        <td>
          {n.region} <b class="bad">{cluster.summary.cut_off[n.region]}</b>
        </td>
        <td class={isFailing(n) ? "bad" : ""}>{n.condition}</td>
        <td class="number">{n.staleness_seconds === null ? "–" : atMost(n.staleness_seconds)}</td>
        <td class="number">{n.behind === null ? "–" : count(n.behind)}</td>
        <td class="number">{requests === null ? "–" : digits(requests)}</td>
        <td>
          <small>
            {n.api?.replace("http://", "")}
            {n.admin !== undefined && (
              <>
                {" "}
                <a href={`${n.admin}admin/v1/status`} aria-label={`status of ${n.name}`}>
                  status
                </a>{" "}
                <a href={`${n.admin}metrics`} aria-label={`metrics of ${n.name}`}>
                  metrics
                </a>
              </>
            )}
          </small>
        </td>
        <td>
          {action && (
            <button class="small" aria-label={action.name} onClick={() => change(action.run)}>
              {action.heals ? "Restart" : "Crash"}
            </button>
          )}
        </td>
      </tr>
    );
  }
  return (
    <>
      <p class="note">
        A node may be missing the writes of the last few seconds, up to its <i>staleness</i>. <i>Behind</i> counts the
        writes that it is known to be missing.
      </p>
      <Scroll>
        <table class="nodes">
          <thead>
            <tr>
              <th>Node</th>
              <th>Region</th>
              <th>State</th>
              <th class="number">Staleness</th>
              <th class="number">Behind</th>
              <th class="number">Requests/s</th>
              <th>Client port</th>
              <td />
            </tr>
          </thead>
          <tbody>{cluster.regions.flatMap((region) => nodesOf(cluster, region)).map(row)}</tbody>
        </table>
      </Scroll>
    </>
  );
}
