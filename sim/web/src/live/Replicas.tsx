// The replicas of one key: what each node stores, and when it arrived there.

import { Copy, Scroll } from "../controls";
import { duration } from "../format";
import { describeKey, get, writerOf, type Entry, type Excerpt, type Key, type Provenance } from "./api";
import { responds, travelTime, type Cluster, type Node } from "./cluster";
import { colourOf, distinguish } from "./colours";
import { label } from "./excerpt";
import { NoValue, Value } from "./Value";

/** The entries of one key, by the name of the node. A node that did not respond is left out. */
export type ReplicasByNode = Map<string, Provenance>;

/** Asks a node's admin API for its replica. Unlike a read, this neither fills a cache nor counts as a request. */
export const fetchReplica = (node: Node, key: Key) =>
  get<Provenance>(`${node.admin}admin/v1/why?${new URLSearchParams({ ...key })}`);

export async function fetchReplicas(cluster: Cluster, key?: Key): Promise<ReplicasByNode> {
  if (!key) return new Map();
  const ask = async (n: Node) => [n.name, await fetchReplica(n, key)] as const;
  const responses = await Promise.allSettled(cluster.nodes.filter(responds).map(ask));
  const replicas = new Map(responses.filter((a) => a.status === "fulfilled").map((a) => a.value));
  distinguish([...replicas.values()].flatMap(entriesOf).map((entry) => entry.write));
  return replicas;
}

/** Returns the entry that a read without a bookmark gets at a node. */
export const shownBy = ({ holds, hidden, shows }: Provenance) => (hidden ? (shows ?? null) : holds);

/** Returns the profile of the key's namespace, or undefined if no node knows that namespace. */
export function profileOf(replicas: ReplicasByNode): string | undefined {
  const informed = [...replicas.values()].find((r) => r.namespace);
  return informed && (informed.profile ?? "fast");
}

/** Returns the entries that a node stores or shows. */
export const entriesOf = (replica?: Provenance) => [replica?.holds ?? [], replica?.shows ?? []].flat();

export const describeEntry = (entry: Entry | null) => (entry?.state === "live" ? label(entry) : (entry?.state ?? "nothing"));

/** Shows an entry. The other properties are those of a Value. */
export function Held({ entry, ...props }: { entry: Entry | null; others: Excerpt[]; inert?: boolean }) {
  if (entry?.state !== "live") return <NoValue text={describeEntry(entry)} />;
  return <Value value={entry} colour={colourOf(entry.write)} {...props} />;
}

export const valuesOf = (replicas: ReplicasByNode) => [...replicas.values()].flatMap(entriesOf);

function origin(cluster: Cluster, entry: Entry): string {
  const { write, from } = entry;
  const ms = travelTime(cluster, entry);
  const writer = writerOf(write);
  if (!from || ms === undefined) return `written by ${writer}`;
  return `from ${writer}${from === writer ? "" : ` through ${from}`}, after ${duration(ms)}`;
}

const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

export function Replicas({ cluster, replicas, subject }: { cluster: Cluster; replicas: ReplicasByNode; subject: Key }) {
  const nodes = cluster.nodes.filter((n) => replicas.has(n.name));
  const api = nodes.at(-1)?.api;
  const header = quoted(`X-KV-Namespace: ${subject.namespace}`);
  const url = quoted(`${api}/${encodeURIComponent(subject.key)}`);

  return (
    <>
      <p>
        What each node stores for {describeKey(subject)}. Depending on the profile, a read can return an older value.
      </p>
      {api && <Copy label="Command that reads the key" text={`curl -H ${header} ${url}`} />}
      <Scroll>
        <table>
          <thead>
            <tr>
              <th>Node</th>
              <th>Value</th>
              <th>Source</th>
            </tr>
          </thead>
          <tbody>
            {nodes.map((n) => {
              const entry = replicas.get(n.name)!.holds;
              return (
                <tr key={n.name}>
                  <th scope="row">{n.name}</th>
                  <td>
                    <Held entry={entry} others={valuesOf(replicas)} />
                  </td>
                  <td class="note">{entry ? origin(cluster, entry) : "it has received no write for this key"}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </Scroll>
    </>
  );
}
