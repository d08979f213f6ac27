// The live cluster, on one screen. Every part has a fixed place, and what is needed less often opens in a sheet.

import type { ComponentChildren } from "preact";
import { useEffect, useId, useMemo, useState } from "preact/hooks";
import { Card, Problem, Select } from "../controls";
import { has } from "../features";
import { messageOf } from "../format";
import { useLoad } from "../hooks";
import { Activity, EventLog } from "./Activity";
import { describeKey, kv, send, type Change, type Key } from "./api";
import { fetchCluster, isReady, runsExperiment, type Cluster, type Node } from "./cluster";
import { Conflicts, fetchConflicts } from "./Conflicts";
import { Data } from "./Data";
import { Faults, heal } from "./Faults";
import { observe } from "./history";
import { LiveMap } from "./LiveMap";
import { Nodes } from "./Nodes";
import { read, Read, type Reading } from "./Read";
import { fetchReplicas, Replicas } from "./Replicas";
import { firstKey, Spread, WriteForm } from "./Write";
import "./live.css";

const poll = 500; // ms
/** Conflicts are fetched whenever their counter changes, and polled slowly because the counter can be ahead of the list. */
const conflictPoll = 5000; // ms

const profiles: Record<string, string> = {
  fast: "A node shows a write as soon as it arrives.",
  "workers-kv": "A node caches each read for 60 s, so a read may return an older value than the map shows.",
  adversarial:
    "Other regions hide a write for up to the propagation bound, so a read may return an older value than the map shows.",
};

/** A key that the user selected. A pinned key is shown permanently; any other only until a write newer than `latest` appears. */
interface Choice {
  key: Key;
  pinned: boolean;
  latest?: string;
}

/** Returns the key to show: the user's choice, or else the key of the latest write. */
function subjectOf({ latest }: Cluster, choice?: Choice): Key | undefined {
  if (choice && (choice.pinned || choice.latest === latest?.version)) return choice.key;
  if (latest) return { namespace: latest.namespace, key: latest.key };
  return has("cluster") ? firstKey : undefined;
}

export function Live() {
  const [choice, choose] = useState<Choice>();
  const [changes, setChanges] = useState(0);
  const [refused, setRefused] = useState<string>();
  const [bookmark, setBookmark] = useState<string>();
  const [withBookmark, setWithBookmark] = useState(false);
  const [reading, setReading] = useState<Reading>();
  const { value, error } = useLoad(
    async () => {
      const cluster = await fetchCluster();
      const subject = subjectOf(cluster, choice);
      return { cluster, replicas: await fetchReplicas(cluster, subject), subject };
    },
    [choice, changes],
    poll,
  );
  const conflicts = useLoad(fetchConflicts, [value?.cluster.conflicts], conflictPoll);
  const history = useMemo(() => value && observe(value.cluster, conflicts.value), [value, conflicts.value]);

  // An old result would seem to be about the new write or key.
  useEffect(() => setReading(undefined), [bookmark, JSON.stringify(value?.subject)]);

  const change: Change = async (request) => {
    setRefused(await request().then(() => undefined, messageOf));
    setChanges((n) => n + 1);
  };

  if (!value || !history)
    return (
      <p class="loading" role="status">
        {error ? `No response from the cluster: ${error}` : "Connecting to the cluster …"}
      </p>
    );
  const { cluster, replicas, subject } = value;
  const { healthy, details } = cluster.summary;
  const line = cluster.summary.line + (runsExperiment(cluster) ? " An experiment is running, so change no faults." : "");
  const silent =
    error && `No response since ${cluster.seen.toLocaleTimeString("en-GB")}. Check that hearsay is running.`;
  const watch = (pinned: boolean) => (key: Key) => choose({ key, pinned, latest: cluster.latest?.version });
  async function readAt(node: Node) {
    const waiting = { node: node.name };
    setReading(waiting);
    const done = await read(cluster, node, subject!, withBookmark ? bookmark : undefined);
    setReading((shown) => (shown === waiting ? done : shown)); // a later read may have overtaken this one
  }
  return (
    <div class="console">
      <div class="diagnosis">
        <h1 id="state" aria-live="polite" class={silent || !healthy ? "bad" : ""}>
          {silent || line}
        </h1>
        <Sheet name="Details">
          <b>{silent || line}</b>
          <ul class="lines">
            {(error ? [`The latest request failed: ${error}`] : details).map((text) => (
              <li>{text}</li>
            ))}
          </ul>
        </Sheet>
      </div>
      <div class="tools" inert={Boolean(silent)}>
        {has("cluster") && (
          <>
            <button class="small" aria-disabled={cluster.faults.length === 0} onClick={() => change(() => heal([]))}>
              Heal all
            </button>
            <Sheet name="Faults">
              <Faults cluster={cluster} change={change} />
            </Sheet>
          </>
        )}
        <Sheet name="Nodes">
          <Nodes cluster={cluster} history={history} change={change} />
        </Sheet>
        <Sheet name="Keys">
          <Data cluster={cluster} changes={changes} change={change} watch={watch(true)} />
        </Sheet>
        {has("cluster") && <Profile cluster={cluster} change={change} />}
      </div>
      {refused && (
        <div class="toast">
          <Problem text={`The request failed: ${refused}`} />
          <button class="small" onClick={() => setRefused(undefined)}>
            Dismiss
          </button>
        </div>
      )}
      <div class="dashboard" inert={Boolean(silent)}>
        <Card title={has("cluster") ? "Write a key, watch it spread" : "Writes at this node"} class="writes">
          {has("cluster") && (
            <WriteForm cluster={cluster} watch={watch(false)} change={change} setBookmark={setBookmark} />
          )}
          {subject ? (
            <>
              <div class="spread subject">
                <h3 title={subject.key}>{describeKey(subject)}</h3>
                <Sheet name="Replicas">
                  <Replicas key={JSON.stringify(subject)} cluster={cluster} replicas={replicas} subject={subject} />
                </Sheet>
              </div>
              <Spread cluster={cluster} replicas={replicas} />
            </>
          ) : (
            <p class="note">The latest write appears here. To watch a particular key, open it under Keys.</p>
          )}
          {choice?.pinned && (
            <button class="small" onClick={() => choose(undefined)}>
              Follow the latest write
            </button>
          )}
        </Card>
        <LiveMap cluster={cluster} replicas={replicas} subject={subject} change={change} read={readAt} />
        <Read reading={reading} withBookmark={bookmark ? withBookmark : undefined} setWithBookmark={setWithBookmark} />
        <Conflicts {...conflicts} />
        <EventLog history={history} />
        <Activity cluster={cluster} history={history} />
      </div>
    </div>
  );
}

function Profile({ cluster, change }: { cluster: Cluster; change: Change }) {
  const { nodes, profile = "" } = cluster;
  const set = (profile: string) =>
    change(() => send("PUT", `${nodes.find(isReady)?.admin ?? ""}${kv}/profile`, { profile }));
  return (
    <Sheet name={`Profile: ${profile}`}>
      <div class="row">
        <Select label="Profile" options={Object.keys(profiles)} value={profile} set={set} />
      </div>
      <p role="status">{profiles[profile]}</p>
    </Sheet>
  );
}

/** A button that opens its children over the bottom of the window. They exist, and send requests, only while it is open. */
function Sheet({ name, children }: { name: string; children: ComponentChildren }) {
  const id = useId();
  const [open, setOpen] = useState(false);
  return (
    <>
      <button class="small" popovertarget={id}>
        {name}
      </button>
      <div id={id} class="sheet" popover="auto" onToggle={(e) => setOpen(e.newState === "open")}>
        {open && (
          <Card title={name}>
            <button class="small close" popovertarget={id}>
              Close
            </button>
            {children}
          </Card>
        )}
      </div>
    </>
  );
}
