// The narration of a run: its latest line as the caption of the stage, and all its lines as a log.

import { useMemo } from "preact/hooks";
import { duration } from "../format";
import { useAnnouncement } from "../status";
import { captionsOf, linesOf, sentenceOf, type Line } from "./captions";
import type { Recorded } from "./run";

/** Says where the cursor is. While the run plays, that is the latest line, unless the next one replaces it. */
function positionOf({ started, busy, playing, time }: Recorded, line?: Line): string {
  if (!started || busy) return "";
  if (playing) return line?.passing ? "" : sentenceOf(line);
  if (!line) return `${duration(time)}. Nothing has happened yet.`;
  return `${duration(time)}. ${duration(line.at) === duration(time) ? "" : "Last event: "}${sentenceOf(line)}`;
}

/** Shows the latest line at the cursor, or `intro` before the first one. It is always as high as the longest line. */
export function Caption({ run, intro }: { run: Recorded; intro: string }) {
  const lines = useMemo(() => captionsOf(run), [run.recording]);
  // A run may end long after its last line, which then states its own time.
  const end = run.recording.duration;
  const last = lines.findLast((l) => l.at <= end);
  const dating = last && duration(last.at) !== duration(end) ? `At ${duration(last.at)}: ` : "";
  const spacers = useMemo(() => {
    const texts = lines.map((l) => `${l === last ? dating : ""}${l.odd ? "✗ " : ""}${l.text} ${l.why ?? ""}`);
    return [intro, ...texts].map((text) => <span data-text={text} />);
  }, [lines]);
  const line = run.started ? lines.findLast((l) => l.at <= run.time) : undefined;
  useAnnouncement("cursor", positionOf(run, line));
  return (
    <div class={line?.decisive ? "caption decisive" : "caption"}>
      <p class="clock">{run.started && duration(run.time)}</p>
      <div class="layers">
        <p>
          {line && run.time >= end && <small>{dating}</small>}
          <span class={line?.odd ? "odd" : ""}>{line?.text}</span>{" "}
          {line ? <small class="reason">{line.why}</small> : <small>{intro}</small>}
        </p>
        {spacers}
      </div>
    </div>
  );
}

/** Narrates the run up to the cursor. Clicking a line moves the cursor to it. The caption does the speaking. */
export function Log({ run }: { run: Recorded }) {
  const item = ({ at, text, odd, why }: Line) => (
    <button onClick={() => run.seek(at)}>
      <time>{duration(at)}</time>
      <span class={odd ? "odd" : ""}>
        {text}
        {why && <small>{why}</small>}
      </span>
    </button>
  );
  const lines = useMemo(() => linesOf(run.recording).map((l) => ({ at: l.at, item: item(l) })), [run.recording]);
  return (
    <div class="log" role="log" aria-live="off" aria-label="The story so far">
      {lines
        .filter((l) => run.watched || l.at <= run.time)
        .map((l) => (
          <div class={l.at > run.time ? "later" : ""}>{l.item}</div>
        ))}
    </div>
  );
}
