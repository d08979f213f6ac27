// The sheet that lists all faults, and injects those that the map does not offer: of single links, disks and clocks.

import { useState } from "preact/hooks";
import { Form, Scroll, Select } from "../controls";
import { heal, inject, linkAction } from "./actions";
import { describeFault, type Change } from "./api";
import { isCut, linkOf, type Cluster, type Link } from "./cluster";

const nodeFaults = [
  { name: "slow disk", fault: { do: "disk.slow", by: "200ms" } },
  { name: "full disk", fault: { do: "disk.full" } },
  { name: "clock 5 s ahead", fault: { do: "clock.step", by: "5s" } },
];

const delays = ["500ms", "2s", "10s"];

interface Props {
  cluster: Cluster;
  change: Change;
}

export function Faults({ cluster, change }: Props) {
  return (
    <>
      {/* The sheet grows upwards, so the controls below this list stay in place. */}
      {cluster.faults.map((f) => (
        <p key={f.id} class="spread bad">
          {describeFault(f)}
          <button class="small" aria-label={`Heal ${f.id}`} onClick={() => change(() => heal([f.id]))}>
            Heal
          </button>
        </p>
      ))}
      {cluster.links.length > 0 && <Links cluster={cluster} change={change} />}
      {cluster.links.length > 0 && <Delay cluster={cluster} change={change} />}
      <NodeFault cluster={cluster} change={change} />
    </>
  );
}

function NodeFault({ cluster, change }: Props) {
  const nodes = cluster.nodes.filter((n) => n.admin !== undefined).map((n) => n.name);
  const [node, setNode] = useState(nodes[0]);
  const [choice, setChoice] = useState(nodeFaults[0]);
  const submit = () =>
    inject({ ...choice.fault, id: `${node}-${choice.fault.do.replace(".", "-")}`, on: [node] }, "10m");
  return (
    <Form submit={() => change(submit)}>
      <Select label="Node" options={nodes} value={node} set={setNode} />
      <Select label="Fault for 10 minutes" options={nodeFaults} name={(t) => t.name} value={choice} set={setChoice} />
      <button>Inject</button>
    </Form>
  );
}

/** Delays the messages that reach a region. By default that is all of them, because writes go around a single slow link. */
function Delay({ cluster: { regions, faults }, change }: Props) {
  const everywhere = "all other regions";
  const [to, setTo] = useState(regions.at(-1)!);
  const [chosen, setFrom] = useState(everywhere);
  const [by, setBy] = useState(delays[1]);
  const others = regions.filter((region) => region !== to);
  const isOne = others.includes(chosen);
  const id = `delay-${isOne ? `${chosen}-` : ""}to-${to}`;
  const submit = () => inject({ id, do: "net.delay", by, from: isOne ? [chosen] : others, to: [to] }, "10m");
  return (
    <Form submit={() => change(submit)}>
      <Select
        label="Messages from"
        options={[everywhere, ...others]}
        value={isOne ? chosen : everywhere}
        set={setFrom}
      />
      <Select label="To" options={regions} value={to} set={setTo} />
      <Select label="Delay for 10 minutes" options={delays} value={by} set={setBy} />
      <button>{faults.some((f) => f.id === id) ? "Replace the delay" : "Delay"}</button>
    </Form>
  );
}

function Links({ cluster, change }: Props) {
  function cell(link?: Link) {
    if (!link) return undefined;
    const { name, run } = linkAction(cluster, link);
    return (
      <button aria-pressed={isCut(link)} aria-label={name} onClick={() => change(run)}>
        {isCut(link) ? "cut" : link.ms.toFixed(0)}
      </button>
    );
  }
  function row(from: string) {
    return (
      <tr key={from}>
        <th scope="row">{from}</th>
        {cluster.regions.map((to) => (
          <td>{cell(linkOf(cluster, from, to))}</td>
        ))}
      </tr>
    );
  }
  return (
    <>
      <p class="note">
        Click a link’s usual delay (in ms) to cut it in that direction. Writes take a detour around a cut or slow link
        if they can.
      </p>
      <Scroll>
        <table class="link-delays">
          <thead>
            <tr>
              <th>from ↓ to →</th>
              {cluster.regions.map((r) => (
                <th>{r}</th>
              ))}
            </tr>
          </thead>
          <tbody>{cluster.regions.map(row)}</tbody>
        </table>
      </Scroll>
    </>
  );
}
