// The live cluster, on one screen. Every part has a fixed place, and what is needed less often opens in a sheet.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Card, Problem, Select } from "../controls";
import { has } from "../features";
import { messageOf } from "../format";
import { useLoad } from "../hooks";
import { heal } from "./actions";
import { Activity, EventLog } from "./Activity";
import { describeExperiment, describeKey, isRunning, kv, send, type Change, type Key } from "./api";
import { fetchCluster, isReady, otherFaults, type Cluster, type Node } from "./cluster";
import { Conflicts, fetchConflicts } from "./Conflicts";
import { ExperimentPanel, useDismissal } from "./Experiment";
import { Faults } from "./Faults";
import { lookAway, observe, some } from "./history";
import { Keys } from "./keys/Keys";
import { LiveMap } from "./LiveMap";
import { Nodes } from "./Nodes";
import { OwnRunPanel, useOwnRun } from "./OwnRun";
import { read, Read, type Reading } from "./Read";
import { fetchReplicas, profileOf, Replicas } from "./Replicas";
import { Sheet } from "./Sheet";
import { choose, enterRun, follow, isBusy, noSubject, release, type Choice, type Subject } from "./subject";
import { Inspector } from "./Value";
import { firstKey, Spread, WriteForm } from "./Write";
import "./live.css";

const poll = 500; // ms
/** Conflicts are fetched whenever their counter changes, and polled slowly because the counter can be ahead of the list. */
const conflictPoll = 5000; // ms

const profiles: Record<string, string> = {
  fast: "A node shows a write as soon as it arrives.",
  "workers-kv": "A node caches each read for 60 s, so it may hide a write that it has. The map marks such a node.",
  adversarial: "Other regions hide a write for up to the propagation bound. The map marks such a node.",
};

/** Returns the line at the top. The summary describes only the effects of faults, and a delay may have none that it sees. */
function headline(cluster: Cluster): string {
  const { summary, experiment } = cluster;
  const injected = otherFaults(cluster);
  const sentences = [summary.line];
  if (injected.length > 0) sentences.push(`Injected: ${some(injected)}.`);
  if (summary.healthy) sentences.reverse(); // a narrow window cuts the end off
  if (isRunning(experiment)) sentences.push("An experiment is running.");
  return sentences.join(" ");
}

export const Live = () => (
  <Inspector>
    <Console />
  </Inspector>
);

function Console() {
  const watched = useRef(noSubject);
  const [choices, setChoices] = useState(0);
  const [changes, setChanges] = useState(0);
  const [refused, setRefused] = useState<string>();
  const [bookmark, setBookmark] = useState<string>();
  const [withBookmark, setWithBookmark] = useState(false);
  const [reading, setReading] = useState<Reading>();
  const { value, error } = useLoad(
    async (signal) => {
      const cluster = await fetchCluster();
      signal.throwIfAborted(); // this state may be older than the user's choice
      const run = cluster.experiment && `${cluster.experiment.id} ${cluster.experiment.run}`;
      watched.current = follow(enterRun(watched.current, run), cluster.latest, performance.now());
      const subject = watched.current.key ?? (has("cluster") ? firstKey : undefined);
      return { cluster, replicas: await fetchReplicas(cluster, subject), subject };
    },
    [choices, changes],
    poll,
  );
  const conflicts = useLoad(fetchConflicts, [value?.cluster.conflicts], conflictPoll);
  const history = useMemo(() => value && observe(value.cluster), [value]);
  const [dismissed, dismiss] = useDismissal(value?.cluster.experiment);
  const ownRun = useOwnRun(value?.cluster.experiment);

  useEffect(() => {
    document.addEventListener("visibilitychange", lookAway);
    return () => {
      document.removeEventListener("visibilitychange", lookAway);
      lookAway();
    };
  }, []);
  useEffect(() => void (error && lookAway()), [error]);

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
  const { experiment } = cluster;
  const { choice } = watched.current;
  const quiet = !isBusy(watched.current);
  const line = headline(cluster);
  const silent =
    error && `No response since ${cluster.seen.toLocaleTimeString("en-GB")}. Check that hearsay is running.`;
  function show(chosen: Subject) {
    watched.current = chosen;
    setChoices((n) => n + 1);
  }
  const watch = (how: Choice) => (key: Key) => show(choose(watched.current, key, how));
  async function readAt(node: Node) {
    watch("read")(subject!);
    const waiting = { node: node.name };
    setReading(waiting);
    const done = await read(cluster, node, subject!, withBookmark ? bookmark : undefined);
    setReading((shown) => (shown === waiting ? done : shown)); // a later read may have overtaken this one
  }
  return (
    <div class="console">
      <div class="diagnosis">
        <h1 id="state" aria-live="polite" class={silent || !healthy || cluster.faults.length > 0 ? "bad" : ""}>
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
          <Keys cluster={cluster} watched={subject} watch={watch("opened")} />
        </Sheet>
        {has("cluster") && <Profile cluster={cluster} ofKey={profileOf(replicas)} change={change} />}
      </div>
      <p id="status" class="unseen" role="status">
        {experiment && !dismissed && !ownRun && describeExperiment(experiment)}
      </p>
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
            <WriteForm cluster={cluster} watch={watch("written")} change={change} setBookmark={setBookmark} />
          )}
          {subject ? (
            <>
              <div class="spread subject">
                <h3 title={subject.key}>{describeKey(subject)}</h3>
                <Sheet name="Replicas">
                  <Inspector>
                    <Replicas key={JSON.stringify(subject)} cluster={cluster} replicas={replicas} subject={subject} />
                  </Inspector>
                </Sheet>
              </div>
              <Spread cluster={cluster} replicas={replicas} spoken={quiet || choice === "written"} />
            </>
          ) : (
            <p class="note">The latest write appears here. To watch a particular key, open it under Keys.</p>
          )}
          <button class="small follow" aria-disabled={!choice && quiet} onClick={() => show(release(watched.current))}>
            Follow the latest write
          </button>
        </Card>
        <LiveMap cluster={cluster} replicas={replicas} subject={subject} change={change} read={readAt}>
          {ownRun ? (
            <OwnRunPanel run={ownRun} dismissed={dismiss} />
          ) : (
            experiment && !dismissed && <ExperimentPanel experiment={experiment} dismiss={dismiss} />
          )}
        </LiveMap>
        <Read reading={reading} withBookmark={bookmark ? withBookmark : undefined} setWithBookmark={setWithBookmark} />
        <Conflicts {...conflicts} spoken={quiet} invites={has("cluster") && !isRunning(experiment)} />
        <EventLog history={history} />
        <Activity cluster={cluster} history={history} />
      </div>
    </div>
  );
}

/** Sets the profile of the cluster. `ofKey` is that of the watched key, whose namespace may have its own. */
function Profile({ cluster, ofKey, change }: { cluster: Cluster; ofKey?: string; change: Change }) {
  const { nodes, profile = "" } = cluster;
  const differs = profile && ofKey && ofKey !== profile;
  const set = (profile: string) =>
    change(() => send("PUT", `${nodes.find(isReady)?.admin ?? ""}${kv}/profile`, { profile }));
  return (
    <Sheet name={differs ? `Profile: ${ofKey} for this key` : `Profile: ${profile}`}>
      <div class="row">
        <Select label="Profile" options={Object.keys(profiles)} value={profile} set={set} />
      </div>
      <p role="status">{profiles[profile]}</p>
      {differs && (
        <p>
          The namespace of this key has the profile {ofKey} instead. Change that with{" "}
          <code>hearsay kv namespace profile</code>.
        </p>
      )}
    </Sheet>
  );
}
