// Remembers which parts of the course the learner has finished. Where the browser denies access to localStorage, as it
// may in a frame or a private window, progress lasts until the page is closed.

import { useLayoutEffect, useState } from "preact/hooks";
import { recallList, remember } from "../storage";

/** One host may serve several courses, so the key has the directory of this one. */
const storageKey = `hearsay.finished${new URL(".", location.href).pathname.slice(0, -1)}`;
const stored = () => recallList<string>(storageKey);
const listeners = new Set<() => void>();
let finished: ReadonlySet<string> = new Set(stored());

function show(ids?: string[]) {
  finished = new Set(ids);
  for (const notify of listeners) notify();
}

function replace(ids: string[]) {
  show(ids);
  remember(storageKey, JSON.stringify([...finished]));
}

addEventListener("storage", ({ key }) => key === storageKey && show(stored()));

export const forgetProgress = () => replace([]);

/** Returns the ids of all that is finished, and renders again when they change. */
export function useProgress(): ReadonlySet<string> {
  const [, setSeen] = useState(finished);
  useLayoutEffect(() => {
    const notify = () => setSeen(finished);
    listeners.add(notify);
    notify(); // a child may have finished something before this effect ran
    return () => void listeners.delete(notify);
  }, []);
  return finished;
}

/** Marks id as finished once `reached` is true. It adds to what is stored, which another tab may have changed. */
export function useFinish(id: string, reached = true) {
  useLayoutEffect(() => {
    if (reached) replace([...(stored() ?? finished), id]);
  }, [id, reached]);
}
