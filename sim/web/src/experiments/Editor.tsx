// A plain textarea, over a copy of its text that gives each line its number, its colour and its height.

import { useLayoutEffect, useRef } from "preact/hooks";

interface Props {
  text: string;
  edit: (text: string) => void;
  submit: () => void;
  /** The number of a line with an error. */
  wrong?: number;
  /** A text that the page has added, whose line is highlighted. */
  added?: string;
}

/** Changes the text of a textarea as typing would, because assigning a value erases the history that Ctrl+Z needs. */
function retype(area: HTMLTextAreaElement, text: string) {
  const old = area.value;
  const shorter = Math.min(old.length, text.length);
  let start = 0;
  while (start < shorter && old[start] === text[start]) start++;
  start = text.slice(0, start).lastIndexOf("\n") + 1; // so that no character is split
  const focused = document.activeElement as HTMLElement;
  const { scrollX, scrollY } = window;
  area.inputMode = "none"; // so that a phone opens no keyboard
  area.focus({ preventScroll: true });
  area.setSelectionRange(start, old.length);
  document.execCommand("insertText", false, text.slice(start));
  if (area.value !== text) area.value = text; // execCommand is deprecated, although nothing replaces it
  area.blur();
  area.inputMode = "";
  focused.focus({ preventScroll: true });
  scrollTo(scrollX, scrollY);
}

export function Editor({ text, edit, submit, wrong, added }: Props) {
  const frame = useRef<HTMLDivElement>(null);
  /** Scrolls only the editor, because on a phone the page would move away from the button that was pressed. */
  function reveal(selector: string) {
    const box = frame.current!;
    const line = box.querySelector(selector)?.getBoundingClientRect();
    if (line) box.scrollTop += line.top - box.getBoundingClientRect().top - (box.clientHeight - line.height) / 2;
  }
  const area = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => void (area.current!.value = text), []);
  useLayoutEffect(() => {
    if (area.current!.value !== text) retype(area.current!, text);
  }, [text]);
  useLayoutEffect(() => reveal(".wrong-line"), [wrong]);
  useLayoutEffect(() => reveal(".added-line"), [added]);
  function classOf(line: string, number: number) {
    if (number === wrong) return "wrong-line";
    if (added && line.includes(added)) return "added-line";
    return /^\s*#/.test(line) ? "comment" : "";
  }
  return (
    <div ref={frame} class="scenario" tabIndex={-1}>
      <div>
        <ol aria-hidden="true" translate={false}>
          {text.split("\n").map((line, i) => (
            <li class={classOf(line, i + 1)}>{line || " "}</li>
          ))}
        </ol>
        <textarea
          ref={area}
          aria-label="Scenario"
          aria-invalid={wrong !== undefined}
          onInput={(e) => edit(e.currentTarget.value)}
          onKeyDown={(e) => e.key === "Enter" && (e.ctrlKey || e.metaKey) && submit()}
          spellcheck={false}
          autocapitalize="off"
          translate={false}
        />
      </div>
    </div>
  );
}
