// What the user has chosen and typed under Keys. It is kept outside of the components, so that it outlasts the sheet and the tab.

import { useLayoutEffect, useState } from "preact/hooks";
import { messageOf } from "../../format";
import type { Edits } from "./draft";

export interface Place {
  node?: string;
  /** The title of the namespace, because two sides of a partition can have different ids for it. */
  namespace?: string;
  /** The key in the editor, which is "" for a new one. */
  key?: string;
}

interface State extends Place {
  edits: Edits;
  /** The bookmark of the latest write at each node. With it, a profile does not hide that write. */
  bookmarks: Record<string, string | undefined>;
}

let state: State = { edits: {}, bookmarks: {} };
let render = () => {};

export function update(change: Partial<State>) {
  state = { ...state, ...change };
  render();
}

/** Returns the state, and renders the caller again whenever it changes. Only one component may call it. */
export function useKeysState(): State {
  const [, setVersion] = useState(0);
  useLayoutEffect(() => {
    render = () => setVersion((n) => n + 1);
    return () => (render = () => {});
  }, []);
  return state;
}

export const keepBookmark = (node: string, bookmark?: string) =>
  update({ bookmarks: { ...state.bookmarks, [node]: bookmark } });

const hasEdits = () => Object.keys(state.edits).length > 0;

/** Goes to another place, unless the user wants to keep their changes. */
export function goTo(place: Place) {
  const leaves = !hasEdits() || confirm("Discard the changes that you have not written?");
  update(leaves ? { ...place, edits: {} } : {}); // a select must return to its value
}

addEventListener("beforeunload", (event) => hasEdits() && event.preventDefault());

/** Returns a function that runs a request, and the error of the latest one. It is for showing the error beside its control. */
export function useAttempt(): [attempt: (request: () => Promise<unknown>) => Promise<void>, problem?: string] {
  const [problem, setProblem] = useState<string>();
  const attempt = async (request: () => Promise<unknown>) =>
    setProblem(
      await request().then(
        () => undefined,
        (e) => `The request failed: ${messageOf(e)}`,
      ),
    );
  return [attempt, problem];
}
