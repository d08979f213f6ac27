// Writes a key, and shows how long the newest write of a key took to reach each region.

import { useState } from "preact/hooks";
import { Form, Input, Select } from "../controls";
import { has } from "../features";
import { duration, list, plural } from "../format";
import { recall, remember } from "../storage";
import { brief, kv, newestOf, send, writerOf, type Change, type Entry, type Key } from "./api";
import { isReady, linkOf, nodesOf, responds, travelTime, type Cluster, type Node } from "./cluster";
import { colourOf } from "./colours";
import { fetchReplica, Held, valuesOf, type ReplicasByNode } from "./Replicas";
import { writeValue } from "./values";

/** The key that `hearsay dev` suggests for curl. The form always writes to its namespace. */
export const firstKey: Key = { namespace: "notes", key: "hello" };

/**
 * Asks before a write removes the metadata or the TTL of an entry, for which the form has no
 * fields.
 */
function mayStrip(node: Node, { key }: Key, entry: Entry | null): boolean {
  if (entry?.state !== "live") return true;
  const extras = [entry.metadata_bytes ? "metadata" : [], entry.expires ? "a TTL" : []].flat();
  const found = `“${brief(key)}” has ${list(extras)} at ${node.name}, which Keys would keep`;
  return extras.length === 0 || confirm(`${found}. Write it without ${extras.length > 1 ? "them" : "that"}?`);
}

/**
 * Writes through the REST API of a node, as any client would, unless the user declines. It creates
 * the namespace if the node lacks it.
 */
async function write(node: Node, key: Key, value: string) {
  const namespaces = `${node.admin}${kv}/namespaces`;
  const { namespace, holds } = await fetchReplica(node, key);
  if (!mayStrip(node, key, holds)) return undefined;
  let id = namespace;
  if (!id) {
    const created = await send("POST", namespaces, { title: key.namespace });
    id = (await created.json()).result.id;
  }
  return writeValue(`${namespaces}/${id}`, key.key, { value: new TextEncoder().encode(value) });
}

const suggestionKey = "hearsay.suggestion";

interface Props {
  cluster: Cluster;
  watch: (key: Key) => void;
  change: Change;
  setBookmark: (bookmark?: string) => void;
}

export function WriteForm({ cluster, watch, change, setBookmark }: Props) {
  const [key, setKey] = useState(firstKey.key);
  const [typed, setTyped] = useState<string>();
  const [number, setNumber] = useState(() => Number(recall(suggestionKey)) || 1);
  // Two writes of the same value would make a stale read look right.
  const value = typed ?? (number === 1 ? "world" : `world ${number}`);
  const [region, setRegion] = useState(cluster.regions[0]);

  // Watch the key as soon as it is typed, because the map needs its old replicas to animate the change.
  function type(key: string) {
    setKey(key);
    if (key) watch({ ...firstKey, key });
  }
  async function submit() {
    const node = nodesOf(cluster, region).find(isReady);
    if (!node) throw new Error(`no node in ${region} is ready. Heal its faults, or write in another region.`);
    watch({ ...firstKey, key });
    setNumber(number + 1);
    remember(suggestionKey, String(number + 1));
    const receipt = await write(node, { ...firstKey, key }, value);
    if (receipt) setBookmark(receipt.bookmark);
  }
  return (
    <Form submit={() => change(submit)}>
      <Input label="Key" value={key} set={type} required />
      <Input label="Value" value={value} set={setTyped} />
      <Select label="Region" options={cluster.regions} value={region} set={setRegion} />
      <button class="primary">Write</button>
    </Form>
  );
}

interface SpreadProps {
  cluster: Cluster;
  replicas: ReplicasByNode;
  /** Whether a screen reader speaks each change. */
  spoken: boolean;
}

/** Shows the arrival times that the nodes have recorded, so they depend neither on polling nor on who wrote the key. */
export function Spread({ cluster, replicas, spoken }: SpreadProps) {
  const members = cluster.nodes.filter((n) => n.admin !== undefined && n.condition !== "left");
  const entryOf = (node: Node) => replicas.get(node.name)?.holds;
  const newest = newestOf(members.map(entryOf))?.write;
  // Nothing is known about the replica of a node that is down, which may well have the write.
  const up = members.filter(responds);
  const someDown = up.length < members.length;
  const informed = members.filter((n) => newest && entryOf(n)?.write.version === newest.version);

  /** Returns the ms until the last of some informed nodes had the write. */
  function lastArrival(nodes: Node[]): number | undefined {
    const times = nodes.flatMap((n) => travelTime(cluster, entryOf(n)!) ?? []);
    return times.length > 0 && times.length === nodes.length ? Math.max(...times) : undefined;
  }
  const lanes = [...Map.groupBy(members, (n) => n.region)].map(([region, nodes]) => {
    const running = nodes.filter(responds);
    const waiting = running.some((n) => !informed.includes(n));
    const ms = waiting ? undefined : lastArrival(running);
    let state = waiting ? "waiting" : "arrived";
    if (running.length === 0) state = "down";
    else if (!newest) state = "–";
    return { region, ms, state, delay: newest && linkOf(cluster, newest.region, region)?.ms };
  });
  // A lane stands for at least 10 ms, and reaches a fifth beyond the tick of the longest delay.
  const scale = Math.max(10, ...lanes.flatMap((l) => [l.ms ?? 0, 1.2 * (l.delay ?? 0)]));
  const percent = (ms = 0) => `${(100 * ms) / scale}%`;

  const note = `Times are by the nodes’ clocks.${cluster.links.length > 0 ? " A tick marks the emulated delay." : ""}`;

  function absence() {
    if (!has("cluster")) return "This node does not have this key.";
    return someDown ? "No running node has this key." : "No node has this key.";
  }
  function progress() {
    if (!newest || !has("cluster")) return "";
    if (someDown) return `It is on ${informed.length} of ${plural(up.length, "running node")}.`;
    const all = plural(members.length, "node");
    if (informed.length < members.length) return `It has reached ${informed.length} of ${all}.`;
    const hiding = informed.filter((n) => replicas.get(n.name)!.hidden).length;
    if (hiding > 0) return `It is still hidden on ${hiding} of ${all}.`;
    const ms = lastArrival(informed);
    return `It reached every node${ms === undefined ? "" : ` in ${duration(ms)}`}.`;
  }
  return (
    <>
      <div class="outcome" role="status" aria-live={spoken ? "polite" : "off"}>
        <p>
          {newest ? (
            <>
              <Held entry={entryOf(informed[0])!} others={valuesOf(replicas)} /> from {writerOf(newest)}
            </>
          ) : (
            absence()
          )}
        </p>
        <p>{progress()}</p>
      </div>
      <div class="arrivals" tabIndex={0}>
        <ol class="lanes" aria-label="Arrival times" title={note}>
          {lanes.map(({ region, ms, state, delay }) => (
            <li key={region}>
              <span>{region}</span>
              <span class="lane">
                <i key={newest?.version} style={{ width: percent(ms), background: newest && colourOf(newest) }} />
                {Boolean(delay) && <u style={{ left: percent(delay) }} />}
              </span>
              <span>{ms === undefined ? state : duration(ms)}</span>
            </li>
          ))}
        </ol>
        <p class="note">{note}</p>
      </div>
    </>
  );
}
