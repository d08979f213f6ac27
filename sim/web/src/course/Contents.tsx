// The first page of the course: an introduction, and the table of contents with the learner's progress.

import { useEffect } from "preact/hooks";
import type { Lesson } from "../engine";
import { record } from "../learn/run";
import { mode } from "../lecturer/mode";
import { Value, WorldMap } from "../map/WorldMap";
import type { Chapter, Outline } from "./outline";
import { forgetProgress, useProgress } from "./progress";

export function Contents({ outline: { chapters, stops, complete } }: { outline: Outline }) {
  const finished = useProgress();
  const count = stops.filter((s) => finished.has(s.id)).length;
  // Slides have one order, whatever has been shown before.
  const upNext = mode === "present" ? stops[0] : stops.find((s) => !finished.has(s.id));
  const first = stops[0].lesson!;
  // A run that nobody watches makes the browser compile the engine while the learner reads. If it fails, the
  // lesson's own run fails too, and reports the error.
  useEffect(() => void record(first, { lesson: first.id, seed: 1 }).catch(() => {}), []);

  const begin = upNext && (
    <a class="button primary" href={`#${upNext.id}`}>
      {count > 0 && mode !== "present" ? "Continue" : "Start"}: {upNext.title}
    </a>
  );
  return (
    <div class="course">
      {complete ? (
        <div class="welcome">
          <div class="stack prose">
            <h1 tabIndex={-1}>What happens after a write?</h1>
            <p>
              A service with users all over the world keeps a replica of its data near each of them. That makes it fast,
              and keeps it running when a computer or a cable fails. But a write starts at one replica, and even light
              needs 36 milliseconds from Virginia to Tokyo.
            </p>
            <p>
              This course is about what happens in between. In each lesson you <b>guess</b> how a short story ends,{" "}
              <b>watch</b> it in slow motion, and <b>change</b> one thing to see what that gains and costs. You need no
              knowledge of distributed systems.
            </p>
            <p>
              The stories are not animations. A real database, called hearsay, runs in your browser over a simulated
              network, so you can stop time, look inside a node, or cut a link.
            </p>
            {begin}
          </div>
          <Nodes lesson={first} />
        </div>
      ) : (
        <div class="stack prose">
          <h1 tabIndex={-1}>Contents</h1>
          {begin}
        </div>
      )}
      <div class="tally">
        <progress value={count} max={stops.length} aria-labelledby="tally" />
        <span id="tally" role="status">
          {count} of {stops.length} finished
        </span>
        {count > 0 && (
          <button class="link" onClick={() => confirm("Forget all that you have finished?") && forgetProgress()}>
            Forget my progress
          </button>
        )}
      </div>
      <div class="contents">
        {chapters.map((c, i) => (
          <ChapterCard chapter={c} number={chapters.length > 1 ? i + 1 : undefined} finished={finished} />
        ))}
      </div>
    </div>
  );
}

function Nodes({ lesson }: { lesson: Lesson }) {
  return (
    <WorldMap
      regions={lesson.regions.map((r) => r.id)}
      label={() => (
        <div class="copies">
          <Value text="replica" />
        </div>
      )}
      flights={[]}
      cuts={[]}
    >
      <p class="legend">Each box is a node: a computer with its own replica of the data.</p>
    </WorldMap>
  );
}

function ChapterCard({
  chapter: { title, about, appendix, stops },
  number,
  finished,
}: {
  chapter: Chapter;
  number?: number;
  finished: ReadonlySet<string>;
}) {
  return (
    <section class="card">
      <div>
        {number && <p class="eyebrow">{appendix ? "Appendix" : `Chapter ${number}`}</p>}
        <h2>{title}</h2>
      </div>
      {about && <p class="note">{about}</p>}
      <ol>
        {stops.map((s) => (
          <li>
            <a href={`#${s.id}`}>
              <span class="number">{s.label}</span>{" "}
              <span>
                {s.title} <small class="concept">{s.concept}</small>
              </span>{" "}
              {finished.has(s.id) && (
                <b class="good" role="img" aria-label="finished">
                  ✓
                </b>
              )}
            </a>
          </li>
        ))}
      </ol>
    </section>
  );
}
