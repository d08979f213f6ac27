// Lists the keys of a namespace at one node, page by page.

import { useState } from "preact/hooks";
import { Input, Problem } from "../../controls";
import { useLoad } from "../../hooks";
import { send, visible } from "../api";
import type { Node } from "../cluster";

const keysPerPage = 30;

/** A namespace at one node. */
export interface Replica {
  node: Node;
  id: string;
  title: string;
  path: string;
  /** Grows whenever the data should be read again. */
  reloads: number;
}

interface Page {
  result: { name: string }[];
  result_info: { cursor: string };
}

interface Props {
  replica: Replica;
  opened?: string;
  /** The keys that the user has just written or deleted, and whether each exists since then. */
  own?: Map<string, boolean>;
  /** Opens a key in the editor, or a new one for "". */
  open: (key: string) => void;
  reload: () => void;
  readOnly: boolean;
}

export function KeyList({ replica: { path, reloads }, opened, own, open, reload, readOnly }: Props) {
  const [prefix, setPrefix] = useState("");
  const [cursors, setCursors] = useState<string[]>([]); // of the pages after the first, up to this one
  const url = `${path}/keys?${new URLSearchParams({ limit: String(keysPerPage), prefix, cursor: cursors.at(-1) ?? "" })}`;
  const { value, error } = useLoad(async () => {
    const response = await send("GET", url);
    return { url, profile: response.headers.get("Hearsay-Profile"), page: (await response.json()) as Page };
  }, [url, reloads]);
  const page = value?.url === url ? value.page : undefined;
  const next = page?.result_info.cursor;
  const lags = page && value?.profile !== "fast";
  // A list that lags gets the user's own changes from their responses. New keys come first.
  const changes = (lags && own) || new Map<string, boolean>();
  const listed = page?.result.map(({ name }) => name) ?? [];
  const added = [...changes.keys()].filter(
    (name) => !cursors.length && name.startsWith(prefix) && !listed.includes(name),
  );
  const names = [...added, ...listed].filter((name) => changes.get(name) !== false);
  function search(text: string) {
    setPrefix(text);
    setCursors([]);
  }
  return (
    <div class="stack">
      <div class="row">
        <Input label="Keys that begin with" value={prefix} set={search} />
        <button onClick={reload}>List again</button>
        {!readOnly && <button onClick={() => open("")}>New key</button>}
      </div>
      <Problem text={error} />
      <div class="row keys">
        {names.map((name) => (
          <button key={name} class="small" aria-pressed={name === opened} onClick={() => open(name)}>
            {visible(name)}
          </button>
        ))}
        {page && names.length === 0 && <p class="note">The node listed no keys.</p>}
      </div>
      {lags && <p class="note">Under the profile {value!.profile}, a list can lag behind the latest writes.</p>}
      {(next || cursors.length > 0) && (
        <div class="row">
          <button class="small" disabled={cursors.length === 0} onClick={() => setCursors(cursors.slice(0, -1))}>
            Previous keys
          </button>
          <button class="small" disabled={!next} onClick={() => setCursors([...cursors, next!])}>
            Next keys
          </button>
        </div>
      )}
    </div>
  );
}
