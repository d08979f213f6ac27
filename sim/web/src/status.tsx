// What a screen reader says after an action.
//
// One action changes several parts of a page. If each part were a live region, a screen reader would speak fragments of
// them in any order. So the parts hand their sentences to a single region, which has nothing but plain text.

import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** The changes within this many ms belong to one action, which may take several renders. */
const oneAction = 100;

/** The latest text of each part of the page that has changed during the current action. */
const pending = new Map<Part, string>();
let show: (message: string) => void;

/** The parts of a page, in the order in which they are spoken. */
const parts = ["page", "action", "result", "model", "task", "proof", "violation", "cursor"] as const;
type Part = (typeof parts)[number];

/** Announces the new text of a part. The position of the cursor is spoken only if nothing else has changed. */
export function announce(part: Part, text: string) {
  if (pending.size === 0) {
    show(""); // or a result that equals the previous one would be no change
    setTimeout(speak, oneAction);
  }
  pending.set(part, text);
}

function speak() {
  if (pending.size > 1) pending.delete("cursor");
  show(parts.flatMap((part) => pending.get(part) ?? []).join(" "));
  pending.clear();
}

/** Announces a text whenever it changes, but not the first one, which belongs to a page that has only just appeared. */
export function useAnnouncement(part: Part, text: string) {
  const previous = useRef(text);
  useLayoutEffect(() => {
    if (text && text !== previous.current) announce(part, text);
    previous.current = text;
  }, [text]);
}

/** The live region. It must be outside of elements with aria-busy, whose changes a screen reader may ignore. */
export function Status() {
  const [message, setMessage] = useState("");
  show = setMessage;
  return (
    <p id="status" class="unseen" role="status">
      {message}
    </p>
  );
}
