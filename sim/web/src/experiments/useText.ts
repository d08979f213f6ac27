// Keeps the user's text of a scenario across visits.

import { useState } from "preact/hooks";
import { recall, remember } from "../storage";
import { thisCluster, type Example } from "./catalogue";

/** Each tab of the browser keeps its own text, and a new one begins with the latest. The text is empty at first. */
function useKept(key: string): [string, (text: string) => void] {
  const [text, setText] = useState(() => recall(key, "sessionStorage") ?? recall(key) ?? "");
  function keep(next: string) {
    setText(next);
    remember(key, next, "sessionStorage");
    remember(key, next);
  }
  return [text, keep];
}

/** Returns the text, and the functions that change it. `undo` and `redo` are undefined while they would change nothing. */
export function useText(example: Example) {
  const id = example.name === thisCluster ? example.text : example.name; // the next cluster on this port may have other nodes
  const keys = { text: `hearsay-scenario-${id}`, undone: `hearsay-undone-${id}` };
  const [kept, keep] = useKept(keys.text);
  const [undone, setUndone] = useKept(keys.undone);
  const [text, setText] = useState(kept || example.text);
  const isChanged = text !== example.text;
  function edit(next: string) {
    // The latest text may be that of another tab. After both have closed, "Redo" leads to it.
    const latest = recall(keys.text);
    if (latest && latest !== kept && latest !== next) remember(keys.undone, latest);
    setText(next);
    keep(next === example.text ? "" : next);
  }
  function undo() {
    if (
      undone &&
      undone !== text &&
      !confirm("You can then restore these changes, but no longer the ones that you undid before. Continue?")
    )
      return;
    setUndone(text);
    edit(example.text);
  }
  /** Swaps the two texts, so that neither is lost. */
  function redo() {
    setUndone(isChanged ? text : "");
    edit(undone);
  }
  return { text, edit, undo: isChanged ? undo : undefined, redo: undone && undone !== text ? redo : undefined };
}
