// One key in all regions, side by side.

import { useState } from "preact/hooks";
import { Card, Scroll } from "../controls";
import { has } from "../features";
import { messageOf } from "../format";
import { city } from "../map/places";
import { colour, Value } from "../map/WorldMap";
import { between, reachable, staleness, type Cluster, type Node } from "./cluster";
import { excerpt, get, kv, send, type Entry, type Key, type Provenance, type Write } from "./api";

/** The entries of one key, by node. A node that did not answer is left out. */
export type CopiesByNode = Map<string, Provenance>;

/** Asks the admin ports. Unlike a read, that fills no cache and counts against no quota. */
export async function fetchCopies(cluster: Cluster, key?: Key): Promise<CopiesByNode> {
  if (!key) return new Map();
  const ask = async (n: Node) => [n.name, await get<Provenance>(`${n.admin}admin/v1/why?${new URLSearchParams({ ...key })}`)] as const;
  const answers = await Promise.allSettled(reachable(cluster).map(ask));
  return new Map(answers.filter((a) => a.status === "fulfilled").map((a) => a.value));
}

const maxVersions = 600;
const versions = new Map<string, string>();

/** Gives each new version the next colour. */
export function colourOf({ version }: Write): string {
  if (versions.size > maxVersions) versions.clear();
  if (!versions.has(version)) versions.set(version, colour(versions.size));
  return versions.get(version)!;
}

export function Held({ entry }: { entry: Entry | null }) {
  return entry?.state === "live" ? <Value text={excerpt(entry)} colour={colourOf(entry.write)} /> : <Value text={entry?.state ?? "nothing"} />;
}

function origin({ write, from, arrived }: Entry): string {
  const writer = write.name || write.node;
  if (!from || !arrived) return `written by ${writer}`;
  return `from ${writer}${from === writer ? "" : ` through ${from}`}, after ${between(write.at, arrived)}`;
}

async function read(node: Node, namespace: string, key: string): Promise<string> {
  if (!namespace) return "no such namespace";
  const answer = await send("POST", `${node.admin}${kv}/namespaces/${namespace}/bulk/get`, { keys: [key] });
  const value: string | null = (await answer.json()).result.values[key];
  const text = value === null ? "not found" : `“${value.slice(0, 64)}${value.length > 64 ? "…" : ""}”`;
  return `${text}, ${staleness(parseFloat(answer.headers.get("Hearsay-Staleness") ?? ""))}`;
}

/** `follow` returns to the latest write. It is missing while the card already follows that. */
export function Copies({ cluster, copies, subject, follow }: { cluster: Cluster; copies: CopiesByNode; subject: Key; follow?: () => void }) {
  const [reads, setReads] = useState<{ at: Date; answers: Map<string, string> }>();
  const nodes = cluster.regions.flatMap((region) => cluster.nodes.find((n) => n.region === region && copies.has(n.name)) ?? []);

  async function readAll() {
    const ask = async (n: Node) => [n.name, await read(n, copies.get(n.name)!.namespace, subject.key).catch(messageOf)] as const;
    setReads({ at: new Date(), answers: new Map(await Promise.all(nodes.map(ask))) });
  }

  return (
    <Card title={`“${subject.key}” in ${subject.namespace}${has("cluster") ? ", side by side" : " at this node"}`}>
      <p class="note">{has("cluster") && "This is the copy of one node in each region. "}A profile can make a read older than the copy.</p>
      <Scroll>
        <table>
          <thead><tr><th>Region</th><th>Holds</th><th>Why</th>{reads && <th>Read at {reads.at.toLocaleTimeString()}</th>}</tr></thead>
          <tbody>
            {nodes.map((n) => {
              const entry = copies.get(n.name)!.holds;
              return (
                <tr key={n.name}>
                  <th scope="row">{city(n.region)}</th>
                  <td><Held entry={entry} /></td>
                  <td class="note">{entry ? origin(entry) : "it has no write of this key"}</td>
                  {reads && <td>{reads.answers.get(n.name)}</td>}
                </tr>
              );
            })}
          </tbody>
        </table>
      </Scroll>
      <div class="row"><button onClick={readAll}>Read it as a client</button>{follow && <button onClick={follow}>Follow the latest write</button>}</div>
    </Card>
  );
}
