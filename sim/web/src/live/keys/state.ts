// What the user has chosen and typed under Keys. It is kept outside of the components, so that it outlasts the sheet and the tab.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "../../format";
import type { Edits } from "./draft";

export interface Place {
  node?: string;
  /** The title of the namespace, because two sides of a partition can have different ids for it. */
  namespace?: string;
  /** The key in the editor, which is "" for a new one. */
  key?: string;
}

export interface State extends Place {
  edits: Edits;
  /** Counts the places that the user has gone to. */
  visit: number;
}

let state: State = { edits: {}, visit: 0 };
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

/** Notes that a write from `before` is stored under a key and a version. What the user has typed or opened since then stays. */
export function written(before: State, key: string, version?: string) {
  if (state.visit !== before.visit) return;
  update({ key, edits: state.edits === before.edits ? {} : { ...state.edits, version } });
}

export const currentState = () => state;

export const hasEdits = () => Object.keys(state.edits).length > 0;

/** Goes to another place, unless the user wants to keep their changes. */
export function goTo(place: Place) {
  const leaves = !hasEdits() || confirm("Discard the changes that you have not written?");
  update(leaves ? { ...place, edits: {}, visit: state.visit + 1 } : {}); // a select must return to its value
}

addEventListener("beforeunload", (event) => hasEdits() && event.preventDefault());

/**
 * Returns a function that runs a request unless one is under way, the error of the latest one, and whether one is under
 * way. The error is for showing beside its control, so it ends when the user goes elsewhere.
 */
export function useAttempt(): [
  attempt: (request: () => Promise<unknown>) => Promise<void>,
  problem: string | undefined,
  isPending: boolean,
] {
  const [latest, setLatest] = useState<{ problem?: string; visit?: number }>({});
  const isPending = useRef(false);
  async function attempt(request: () => Promise<unknown>) {
    if (isPending.current) return;
    isPending.current = true;
    setLatest({});
    const problem = await request().then(
      () => undefined,
      (e) => `The request failed: ${messageOf(e)}`,
    );
    isPending.current = false;
    setLatest({ problem, visit: state.visit });
  }
  return [attempt, latest.visit === state.visit ? latest.problem : undefined, isPending.current];
}
