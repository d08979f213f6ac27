// Lists the keys of a namespace at one node, page by page.

import { useState } from "preact/hooks";
import { Input, Problem } from "../../controls";
import { useLoad } from "../../hooks";
import { request, succeeded, visible } from "../api";
import type { Node } from "../cluster";
import { withBookmark } from "../values";

const keysPerPage = 30;

/** A namespace at one node. */
export interface Replica {
  node: Node;
  id: string;
  title: string;
  path: string;
  bookmark?: string;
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
  /** Opens a key in the editor, or a new one for "". */
  open: (key: string) => void;
  reload: () => void;
  readOnly: boolean;
}

export function KeyList({ replica: { path, bookmark, reloads }, opened, open, reload, readOnly }: Props) {
  const [prefix, setPrefix] = useState("");
  const [cursors, setCursors] = useState<string[]>([]); // of the pages after the first, up to this one
  const url = `${path}/keys?${new URLSearchParams({ limit: String(keysPerPage), prefix, cursor: cursors.at(-1) ?? "" })}`;
  const { value, error } = useLoad(async () => {
    const response = await succeeded(await request(url, { headers: withBookmark(bookmark) }));
    return { url, page: (await response.json()) as Page };
  }, [url, reloads]);
  const page = value?.url === url ? value.page : undefined;
  const next = page?.result_info.cursor;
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
        {page?.result.map(({ name }) => (
          <button key={name} class="small" aria-pressed={name === opened} onClick={() => open(name)}>
            {visible(name)}
          </button>
        ))}
        {page?.result.length === 0 && <p class="note">The node listed no keys.</p>}
      </div>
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
