// A browser of the namespaces and keys of one node.

import { useLayoutEffect, useState } from "preact/hooks";
import { Problem, Select } from "../../controls";
import { useLoad } from "../../hooks";
import { brief, get, isRunning, kv, visible, type Key } from "../api";
import { isReady, responds, type Cluster } from "../cluster";
import { KeyEditor } from "./KeyEditor";
import { KeyList } from "./KeyList";
import { NamespaceButtons, type Namespace } from "./NamespaceButtons";
import { goTo, update, useKeysState } from "./state";
import "./keys.css";

/** How the titles begin that `hearsay chaos run` gives to its namespaces. */
const experimentPrefix = "experiment-";

async function fetchNamespaces(path: string): Promise<Namespace[]> {
  const all: Namespace[] = [];
  for (let page = 1; ; page++) {
    const { result, result_info } = await get<{ result: Namespace[]; result_info: { total_pages: number } }>(
      `${path}?order=title&per_page=1000&page=${page}`,
    );
    all.push(...result);
    if (page >= result_info.total_pages) return all;
  }
}

interface Props {
  cluster: Cluster;
  /** The key on the map, and a function that chooses another. */
  watched?: Key;
  watch: (key: Key) => void;
}

export function Keys({ cluster, watched, watch }: Props) {
  const state = useKeysState();
  const ready = cluster.nodes.filter(isReady);
  // An open key stays with its node even while that is down, or it would show the value of another.
  const node = (state.key === undefined ? ready : cluster.nodes).find((n) => n.name === state.node) ?? ready.at(0);
  const path = `${node?.admin}${kv}/namespaces`;
  const [reloads, setReloads] = useState(0);
  const reload = () => setReloads((n) => n + 1);

  const [own, setOwn] = useState<{ path: string; keys: Map<string, boolean> }>();
  const ownAt = (at: string) => (own?.path === at ? own.keys : undefined);
  function changed(at: string, key: string, exists: boolean) {
    setOwn({ path: at, keys: new Map(ownAt(at)).set(key, exists) });
    reload();
  }
  function listAgain() {
    setOwn(undefined);
    reload();
  }
  const isUp = node !== undefined && responds(node);

  // Nothing is polled, because that would show in the request rate. An experiment creates and deletes namespaces.
  const { experiment } = cluster;
  const { value, error } = useLoad(
    async () => (isUp ? { path, reloads, all: await fetchNamespaces(path) } : undefined),
    [path, node?.condition, reloads, experiment?.id, experiment?.run, experiment?.phase, experiment?.verdict],
  );
  const all = value?.all ?? [];
  // A change to the namespace of a running experiment would disturb it. Earlier experiments may have left theirs.
  const isInUse = ({ title }: Namespace) => isRunning(experiment) && title.startsWith(experimentPrefix);
  const chosen = all.find((n) => n.title === state.namespace);
  const namespace = state.key === undefined ? (chosen ?? all.find((n) => !isInUse(n)) ?? all.at(0)) : chosen;
  const readOnly = namespace !== undefined && isInUse(namespace);
  const title = namespace?.title ?? (state.key === undefined ? undefined : state.namespace);
  useLayoutEffect(() => {
    if (state.key) watch({ namespace: state.namespace!, key: state.key });
  }, [state.namespace, state.key]);

  function renamed(to: string) {
    if (watched && watched.namespace === title) watch({ ...watched, namespace: to });
    update({ namespace: to });
  }

  if (!node) return <p class="empty">No node is ready.</p>;
  const names = [...new Set([...ready, node].map((n) => n.name))];
  function absence() {
    if (!isUp) return `${node!.name} is ${node!.condition === "left" ? "no longer a member" : node!.condition}.`;
    return `${node!.name} has ${title === undefined ? "no namespaces" : `no namespace “${brief(title)}”`}.`;
  }
  // The rest waits for the namespaces of this node, and after a change, because that may have deleted its own.
  const replica = isUp &&
    namespace &&
    value?.path === path && {
      node,
      id: namespace.id,
      title: namespace.title,
      path: `${path}/${namespace.id}`,
      reloads: value.reloads,
    };
  return (
    <>
      <div class="row">
        {names.length > 1 && (
          <Select label="At node" options={names} value={node.name} set={(name) => goTo({ node: name })} />
        )}
        {title !== undefined && (
          <Select
            label="Namespace"
            options={[...new Set([...all.map((n) => n.title), title])]}
            name={visible}
            value={title}
            set={(other) => goTo({ namespace: other, key: undefined })}
          />
        )}
        <NamespaceButtons
          path={path}
          namespace={readOnly || !replica ? undefined : namespace}
          renamed={renamed}
          changed={reload}
        />
      </div>
      {readOnly && (
        <p class="note">While an experiment runs, you can only read its namespace. A change would disturb it.</p>
      )}
      <Problem text={error} />
      {!replica && (!isUp || error || value?.path === path) && (
        <>
          {!error && <p class="empty">{absence()}</p>}
          {isUp && (
            <div class="row">
              <button onClick={listAgain}>List again</button>
            </div>
          )}
          {state.edits.value && (
            <textarea aria-label="The content that you have not written" readOnly value={state.edits.value} />
          )}
        </>
      )}
      {replica && (
        <div class="browser">
          <KeyList
            key={replica.title}
            replica={replica}
            opened={state.key}
            open={(key) => goTo({ node: node.name, namespace: replica.title, key })}
            own={ownAt(replica.path)}
            reload={listAgain}
            readOnly={readOnly}
          />
          {state.key !== undefined && (
            <KeyEditor
              key={replica.path}
              replica={replica}
              opened={state.key}
              edits={state.edits}
              changed={(key, exists) => changed(replica.path, key, exists)}
              readOnly={readOnly}
            />
          )}
        </div>
      )}
    </>
  );
}
