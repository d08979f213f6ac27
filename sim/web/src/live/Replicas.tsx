// The replicas of one key: what each node stores, and when it arrived there.

import { Copy, Scroll } from "../controls";
import { duration } from "../format";
import { Value } from "../map/WorldMap";
import { brief, describeKey, excerpt, get, writerOf, type Entry, type Key, type Provenance } from "./api";
import { responds, travelTime, type Cluster, type Node } from "./cluster";
import { colourOf, distinguish } from "./colours";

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

export const describeEntry = (entry: Entry | null) =>
  entry?.state === "live" ? excerpt(entry) : (entry?.state ?? "nothing");

/** The number of characters of a value that the narrowest label shows. */
const visible = 7;

/** Shortens a value so that it begins just before the place where it differs from others that begin alike. */
export function contrast(text: string, others: string[]): string {
  const own = [...text];
  const shared = others
    .filter((other) => other !== text)
    .map((other) => {
      const characters = [...other];
      const differs = own.findIndex((character, i) => character !== characters[i]);
      return differs < 0 ? own.length : differs;
    });
  const longest = Math.max(0, ...shared);
  return longest < visible ? text : `…${own.slice(longest - 1).join("")}`;
}

/** Shows an entry. Of a value, it shows the part that tells it from the `others`. */
export function Held({ entry, others = [] }: { entry: Entry | null; others?: string[] }) {
  if (entry?.state !== "live") return <Value text={describeEntry(entry)} />;
  const part = contrast(entry.begins, others);
  return <Value text={part === entry.begins ? excerpt(entry) : brief(part)} colour={colourOf(entry.write)} />;
}

export const valuesOf = (replicas: ReplicasByNode) => [...replicas.values()].flatMap(entriesOf).map((entry) => entry.begins);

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
                    <Held entry={entry} />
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
