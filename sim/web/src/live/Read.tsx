// Reads a key at one node, as a client would, and says whether the result is stale.

import { Card } from "../controls";
import { has } from "../features";
import { messageOf } from "../format";
import { kv, newestOf, writerOf, type Entry, type Key } from "./api";
import { staleness, type Cluster, type Node } from "./cluster";
import { colourOf } from "./colours";
import { excerptOf, type Known } from "./excerpt";
import { fetchReplicas, Held } from "./Replicas";
import { NoValue, Value } from "./Value";
import { readValue } from "./values";

/** The code of the REST API for a bookmark that the node cannot honour in time. */
const behindBookmark = 19002;

/** A read. It has neither `result` nor `error` while it waits for the response. */
export interface Reading {
  node: string;
  result?: {
    /** The value, or undefined if the key was not found. */
    value?: Known;
    version: string;
    /** The node's own bound, in seconds. */
    staleness: number;
    /** A later write, which a running node had before the read began. */
    missed?: Entry;
  };
  error?: string;
}

export async function read(cluster: Cluster, node: Node, subject: Key, bookmark?: string): Promise<Reading> {
  const replicas = await fetchReplicas(cluster, subject);
  const all = [...replicas.values()];
  // A node that is cut off may not even have the namespace.
  const namespace = replicas.get(node.name)?.namespace || all.find((r) => r.namespace)?.namespace;
  if (!namespace) return { node: node.name, error: "has nothing to read yet. Write a key first." };
  try {
    const { stored, version, staleness } = await readValue(
      `${node.admin}${kv}/namespaces/${namespace}`,
      subject.key,
      bookmark,
    );
    const value = stored && excerptOf(stored.bytes);
    const newest = newestOf(all.map((r) => r.holds));
    const isMissed = newest && newest.write.version > version && (stored || newest.state === "live");
    return { node: node.name, result: { value, version, staleness, missed: isMissed ? newest : undefined } };
  } catch (e) {
    if (e instanceof Error && e.cause === behindBookmark)
      return { node: node.name, error: "lacks your last write. It waited, and then refused instead of being stale." };
    return { node: node.name, error: `failed: ${messageOf(e)}` };
  }
}

interface Props {
  reading?: Reading;
  /** Whether reads carry the bookmark of the page's last write. It is undefined before the first write. */
  withBookmark?: boolean;
  setWithBookmark: (on: boolean) => void;
}

export function Read({ reading, withBookmark, setWithBookmark }: Props) {
  return (
    <Card title="Read it" class="reads">
      {has("cluster") && (
        <label class="check">
          <input
            type="checkbox"
            disabled={withBookmark === undefined}
            checked={withBookmark}
            onChange={(e) => setWithBookmark(e.currentTarget.checked)}
          />{" "}
          Send the bookmark of my last write
        </label>
      )}
      <div role="status" tabIndex={0}>
        {reading ? (
          <Outcome {...reading} />
        ) : (
          <p class="note">
            Click a value on the map to read it there. With a bookmark, the node waits until it has your write.
          </p>
        )}
      </div>
    </Card>
  );
}

const gone = { deleted: "the deletion", expired: "an expired write" };

function Outcome({ node, result, error }: Reading) {
  if (error) return <p>{`${node} ${error}`}</p>;
  if (!result) return <p>Waiting for {node} …</p>;
  const { value, missed } = result;
  return (
    <>
      <p>
        {node} returned{" "}
        {value ? (
          <Value value={value} others={missed && [missed]} colour={colourOf(result)} />
        ) : (
          <NoValue text="not found" />
        )}
      </p>
      {missed && (
        <p>
          <b class="bad">Stale:</b> it missed{" "}
          {missed.state === "live" ? <Held entry={missed} others={value ? [value] : []} /> : gone[missed.state]} from{" "}
          <span class="name">{writerOf(missed.write)}.</span>
        </p>
      )}
      <p class="note">The response says: {staleness(result.staleness)}.</p>
    </>
  );
}
