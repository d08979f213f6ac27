// An editor for namespaces and keys, which uses the REST API of one node.

import { useState } from "preact/hooks";
import { Form, Input, Problem, Select } from "../controls";
import { useLoad } from "../hooks";
import { get, isRunning, kv, maxKeyLength, send, writeKey, type Change, type Key } from "./api";
import { isReady, type Cluster } from "./cluster";

const keysPerPage = 30;
const maxEditable = 64 << 10; // bytes
/** How the titles begin that `hearsay chaos run` gives to its namespaces. */
const experimentPrefix = "experiment-";

interface Namespace {
  id: string;
  title: string;
}
interface Listed {
  name: string;
  expiration?: number;
  metadata?: unknown;
}

/** A key in the editor. The value is undefined if editing it as text would damage it. */
interface Draft {
  key: string;
  value?: string;
  expiration?: number;
  metadata?: unknown;
}

interface Props {
  changes: number;
  change: Change;
  watch: (key: Key) => void;
}

export function Data({ cluster, ...props }: Props & { cluster: Cluster }) {
  const nodes = cluster.nodes.filter(isReady);
  const [name, setName] = useState("");
  const node = nodes.find((n) => n.name === name) ?? nodes.at(0);
  const path = `${node?.admin}${kv}/namespaces`;
  // The namespaces are not polled, because that would show in the request rate.
  // After a change, keys are listed only once the namespaces have been reloaded, because the change may have deleted their namespace.
  const { value: { all, changes } = { all: [], changes: 0 }, error } = useLoad(
    async () => ({
      all: node ? (await get<{ result: Namespace[] }>(`${path}?order=title&per_page=1000`)).result : [],
      changes: props.changes,
    }),
    [path, props.changes],
  );
  const [chosen, choose] = useState("");
  // A change to the namespace of a running experiment would disturb it. Earlier experiments may have left theirs.
  const isInUse = ({ title }: Namespace) => isRunning(cluster.experiment) && title.startsWith(experimentPrefix);
  const namespace = all.find((n) => n.title === chosen) ?? all.find((n) => !isInUse(n)) ?? all.at(0);
  const readOnly = namespace !== undefined && isInUse(namespace);

  function askTitle(method: string, at: string, old?: string) {
    const title = prompt("Title of the namespace", old);
    if (title) props.change(() => send(method, at, { title }).then(() => choose(title)));
  }
  function remove({ id, title }: Namespace) {
    if (confirm(`Delete “${title}” with all its keys, in every region?`))
      props.change(() => send("DELETE", `${path}/${id}`));
  }

  if (!node) return <p class="empty">No node is ready.</p>;
  return (
    <>
      <div class="row">
        {nodes.length > 1 && (
          <Select label="At node" options={nodes.map((n) => n.name)} value={node.name} set={setName} />
        )}
        {namespace && (
          <Select label="Namespace" options={all.map((n) => n.title)} value={namespace.title} set={choose} />
        )}
      </div>
      <div class="row">
        <button class="small" onClick={() => askTitle("POST", path)}>
          New namespace
        </button>
        {namespace && !readOnly && (
          <button class="small" onClick={() => askTitle("PUT", `${path}/${namespace.id}`, namespace.title)}>
            Rename
          </button>
        )}
        {namespace && !readOnly && (
          <button class="small" onClick={() => remove(namespace)}>
            Delete namespace
          </button>
        )}
      </div>
      {readOnly && <p class="note">While an experiment runs, you can only read its namespace. A change would disturb it.</p>}
      <Problem text={error} />
      {namespace && (
        <Keys
          key={namespace.id}
          path={`${path}/${namespace.id}`}
          title={namespace.title}
          readOnly={readOnly}
          {...props}
          changes={changes}
        />
      )}
    </>
  );
}

function asText(bytes: ArrayBuffer): string | undefined {
  if (bytes.byteLength > maxEditable) return undefined;
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  return /[\ufffd\r\0]/.test(text) ? undefined : text; // a textarea drops \r
}

/** Reports whether parsed JSON has a number that JavaScript may have rounded. */
const isRounded = (json: unknown): boolean =>
  json instanceof Object
    ? Object.values(json).some(isRounded)
    : typeof json === "number" && Math.abs(json) > Number.MAX_SAFE_INTEGER;

function Keys({ path, title, readOnly, changes, change, watch }: Props & { path: string; title: string; readOnly: boolean }) {
  // Lists count against a quota, so they are not polled.
  const [query, setQuery] = useState({ prefix: "", cursor: "" });
  const { value: page, error } = useLoad(
    () =>
      get<{ result: Listed[]; result_info: { cursor: string } }>(
        `${path}/keys?limit=${keysPerPage}&${new URLSearchParams(query)}`,
      ),
    [path, query, changes],
  );
  const [draft, setDraft] = useState<Draft>();

  async function open(key: string) {
    watch({ namespace: title, key });
    const response = await send("GET", `${path}/values/${encodeURIComponent(key)}`);
    const text = asText(await response.arrayBuffer());
    const metadata =
      (await get<{ result: unknown }>(`${path}/metadata/${encodeURIComponent(key)}`)).result ?? undefined;
    setDraft({
      key,
      value: isRounded(metadata) ? undefined : text,
      metadata,
      expiration: Number(response.headers.get("Expiration")) || undefined,
    });
  }
  async function write(method: "PUT" | "DELETE", draft: Draft) {
    await writeKey(method, path, draft);
    watch({ namespace: title, key: draft.key });
    setDraft(undefined);
  }

  return (
    <>
      <div class="row">
        <Input
          label="Keys that begin with"
          value={query.prefix}
          set={(prefix) => setQuery({ prefix, cursor: "" })}
          max={maxKeyLength}
        />
        <button onClick={() => setQuery({ ...query, cursor: "" })}>List again</button>
        {!readOnly && <button onClick={() => setDraft({ key: "", value: "" })}>New key</button>}
      </div>
      <Problem text={error} />
      <div class="row keys">
        {page?.result.map(({ name }) => (
          <button key={name} class="small" aria-pressed={name === draft?.key} onClick={() => change(() => open(name))}>
            {name}
          </button>
        ))}
        {page?.result.length === 0 && <p class="note">The node listed no keys.</p>}
        {page?.result_info.cursor && (
          <button class="small primary" onClick={() => setQuery({ ...query, cursor: page.result_info.cursor })}>
            Next keys
          </button>
        )}
      </div>
      {draft && (
        <Form submit={() => readOnly || change(() => write("PUT", draft))}>
          <Input
            label="Name"
            value={draft.key}
            set={(key) => setDraft({ ...draft, key })}
            max={maxKeyLength}
            required
          />
          {draft.value === undefined ? (
            <p class="note full">
              This key cannot be edited here, because its value is too large or not plain text, or its metadata has huge
              numbers. Use <code>hearsay kv key put</code>.
            </p>
          ) : (
            <label class="field full">
              Content
              <textarea
                rows={3}
                readOnly={readOnly}
                value={draft.value}
                onInput={(e) => setDraft({ ...draft, value: e.currentTarget.value })}
              />
            </label>
          )}
          {draft.metadata !== undefined && (
            <p class="note full">
              The metadata is kept: <code>{JSON.stringify(draft.metadata)}</code>
            </p>
          )}
          {draft.expiration && (
            <p class="note full">The key expires on {new Date(1000 * draft.expiration).toLocaleString()}.</p>
          )}
          {!readOnly && (
            <>
              <button class="primary" disabled={draft.value === undefined}>
                Write key
              </button>
              <button
                type="button"
                onClick={() => confirm(`Delete “${draft.key}” in every region?`) && change(() => write("DELETE", draft))}
              >
                Delete key
              </button>
            </>
          )}
          <button type="button" onClick={() => setDraft(undefined)}>
            {readOnly ? "Close the key" : "Cancel"}
          </button>
        </Form>
      )}
    </>
  );
}
