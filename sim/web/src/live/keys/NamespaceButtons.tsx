// Creates, renames and deletes namespaces.

import { Problem } from "../../controls";
import { send, visible } from "../api";
import { goTo, update, useAttempt } from "./state";

export interface Namespace {
  id: string;
  title: string;
}

interface Props {
  /** The path of a node's namespaces. */
  path: string;
  /** The chosen one, if it may be changed. */
  namespace?: Namespace;
  renamed: (title: string) => void;
  changed: () => void;
}

export function NamespaceButtons({ path, namespace, renamed, changed }: Props) {
  const [attempt, problem] = useAttempt();
  const run = (request: () => Promise<unknown>) => attempt(request).then(changed);
  function create() {
    const title = prompt("Title of the new namespace");
    if (title) run(() => send("POST", path, { title }).then(() => goTo({ namespace: title, key: undefined })));
  }
  function rename({ id, title: old }: Namespace) {
    const title = prompt("Title of the namespace", old);
    if (title) run(() => send("PUT", `${path}/${id}`, { title }).then(() => renamed(title)));
  }
  function remove({ id, title }: Namespace) {
    if (confirm(`Delete “${visible(title)}” with all its keys, in every region?`))
      run(() => send("DELETE", `${path}/${id}`).then(() => update({ key: undefined, edits: {} })));
  }
  return (
    <>
      <button class="small" onClick={create}>
        New namespace
      </button>
      {namespace && (
        <>
          <button class="small" onClick={() => rename(namespace)}>
            Rename namespace
          </button>
          <button class="small" onClick={() => remove(namespace)}>
            Delete namespace
          </button>
        </>
      )}
      <Problem text={problem} />
    </>
  );
}
