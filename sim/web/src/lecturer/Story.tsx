// The story of a lesson. On a slide it is told one sentence at a time, and the question follows the last one.

import { mode } from "./mode";
import type { Shown } from "./slides";

export const sentencesOf = (text: string) =>
  text.split(/(?<=[.!?][”"]?\s+)(?<!\b(?:Dr|Mrs?|Ms|Prof|St)\.\s+)(?=\p{Lu})/u);

export function Story({ text, sentence: current, previous, next }: { text: string } & Shown) {
  if (mode !== "present") return <p class="story">{text}</p>;
  return (
    <div class={current === undefined ? "telling told" : "telling"}>
      <p class="story">
        {sentencesOf(text).map((sentence, i) => (
          <span class={i === current ? "current" : ""}>{sentence}</span>
        ))}
      </p>
      {previous && (
        <button class="small previous" aria-label="Previous sentence" onClick={previous}>
          ←
        </button>
      )}
      {next && (
        <button class="small next" aria-label="Next sentence" onClick={next}>
          →
        </button>
      )}
    </div>
  );
}
