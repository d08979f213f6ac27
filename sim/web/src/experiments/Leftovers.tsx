// What runs have left on the cluster. The page asks the cluster, because a clean-up can fail, and
// because a stopped run has no request left in which to report it.

import { useState } from "preact/hooks";
import { Problem } from "../controls";
import { messageOf } from "../format";
import { useLoad } from "../hooks";
import { get, isRunning, kv, send } from "../live/api";
import { fetchCluster } from "../live/cluster";
import { announce } from "../status";
import "./leftovers.css";

interface Namespace {
  id: string;
  title: string;
}

/** Matches the titles that cmd/internal/live gives to namespaces. The number is a time in ns. */
const titleOfRun = /^experiment-.*-\d{19}$/;

const pollInterval = 2000; // ms

async function namespacesOfRuns(): Promise<Namespace[]> {
  const perPage = 1000;
  const found: Namespace[] = [];
  for (let page = 1; ; page++) {
    const { result } = await get<{ result: Namespace[] }>(`${kv}/namespaces?per_page=${perPage}&page=${page}`);
    found.push(...result.filter(({ title }) => titleOfRun.test(title)));
    if (result.length < perPage) return found;
  }
}

/** Returns undefined during a run, whose namespace and faults are still in use. */
async function fetchLeftovers() {
  const { experiment, faults } = await fetchCluster();
  return isRunning(experiment) ? undefined : { hasFaults: faults.length > 0, namespaces: await namespacesOfRuns() };
}

export function Leftovers() {
  const [deletions, setDeletions] = useState(0);
  const [refusal, setRefusal] = useState<string>();
  const { value: left, error } = useLoad(fetchLeftovers, [deletions], pollInterval);
  async function remove({ id, title }: Namespace) {
    if (!confirm(`Delete “${title}” with all its keys, in every region?`)) return;
    const failure = await send("DELETE", `${kv}/namespaces/${id}`).then(() => undefined, messageOf);
    if (!failure) announce("action", "The namespace is deleted.");
    setRefusal(failure);
    setDeletions((n) => n + 1);
  }
  function state() {
    if (error) return `The page cannot tell what runs have left on the cluster: ${error}`;
    if (!left) return "Waiting to see what is left on the cluster…";
    const faults = left.hasFaults
      ? "The cluster has faults, which you can heal in Live."
      : "The cluster has no faults.";
    return `${faults} ${left.namespaces.length ? "Runs have left their keys in:" : "No run has left its keys there."}`;
  }
  const namespaces = left?.namespaces ?? [];
  return (
    <div class="leftovers">
      <p class="note">{state()}</p>
      {namespaces.length > 0 && (
        <ul>
          {namespaces.map((namespace) => (
            <li key={namespace.id}>
              <code translate={false}>{namespace.title}</code>
              <button
                class="small"
                aria-label={`Delete namespace ${namespace.title}`}
                onClick={() => remove(namespace)}
              >
                Delete namespace
              </button>
            </li>
          ))}
        </ul>
      )}
      <Problem text={namespaces.length > 0 ? refusal : undefined} />
    </div>
  );
}
