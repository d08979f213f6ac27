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

export function Editor({ text, edit, submit, wrong, added }: Props) {
  const frame = useRef<HTMLDivElement>(null);
  /** Scrolls only the editor, because on a phone the page would move away from the button that was pressed. */
  function reveal(selector: string) {
    const box = frame.current!;
    const line = box.querySelector(selector)?.getBoundingClientRect();
    if (line) box.scrollTop += line.top - box.getBoundingClientRect().top - (box.clientHeight - line.height) / 2;
  }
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
          aria-label="Scenario"
          aria-invalid={wrong !== undefined}
          value={text}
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
