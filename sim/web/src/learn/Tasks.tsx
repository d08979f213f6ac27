// The tasks of a sandbox, one at a time. The engine decides whether a run solves a task.

import { useRef } from "preact/hooks";
import { Onward } from "../course/navigation";
import type { Stop } from "../course/outline";
import { useFinish, useProgress } from "../course/progress";
import type { Lesson, Request } from "../engine";
import { useAnnouncement } from "../status";
import { textOfVerdict } from "./Actions";
import { Fold } from "./parts";
import type { Recorded } from "./run";

const progressId = (lesson: Lesson, task: number) => `${lesson.id}/${lesson.tasks![task].id}`;

/** Returns the task with which a sandbox begins: that of its link, or else the first that is not finished. */
export function useFirstTask(lesson: Lesson, { task }: Request): number | undefined {
  const finished = useProgress();
  if (!lesson.tasks) return undefined;
  if (task !== undefined && task < lesson.tasks.length) return task;
  return Math.max(0, [...lesson.tasks.keys()].findIndex((i) => !finished.has(progressId(lesson, i))));
}

/** The learner's latest attempt at each task. A new one starts from the untouched story, so that one solution cannot spoil the next. */
const attempts = new Map<string, Request>();

/** The tasks whose solutions have been shown. They are not finished, but "Next task" passes them. */
const givenUp = new Set<string>();

export function Tasks({ run, next }: { run: Recorded; next?: Stop }) {
  const { lesson } = run;
  const tasks = lesson.tasks!;
  const finished = useProgress();
  const idOf = (i: number) => progressId(lesson, i);
  const isOpen = (i: number) => !finished.has(idOf(i));
  const current = run.request.task!;
  const { revealed } = run.request;
  const statement = useRef<HTMLDivElement>(null);
  const beginning = useRef(false);
  const task = tasks[current];
  const verdict = run.recording.tasks![current];
  useFinish(idOf(current), verdict.won && !revealed);
  const success = revealed ? "This is one solution." : "Solved.";
  const state = verdict.won ? success : `Task ${current + 1} is not solved yet.`;
  const reason = [textOfVerdict(verdict, task.allowed), verdict.won && task.explanation].filter(Boolean).join(" ");
  useAnnouncement("task", `${state} ${reason}`);
  const following = [...tasks.keys()]
    .map((i) => (current + 1 + i) % tasks.length)
    .find((i) => i !== current && isOpen(i) && !givenUp.has(idOf(i)));

  function keepAttempt() {
    if (!run.wanted.revealed && !beginning.current) attempts.set(idOf(current), run.wanted);
  }
  async function begin(i: number) {
    keepAttempt();
    beginning.current = true;
    const attempt = { setting: undefined, actions: [], ...attempts.get(idOf(i)), task: i, revealed: false };
    const loaded = await run.load(attempt, "pause", Infinity);
    beginning.current = false;
    if (loaded) statement.current!.focus();
  }
  function reveal() {
    if (beginning.current) return; // this is the solution of the task that is being left
    keepAttempt();
    givenUp.add(idOf(current));
    run.load({ actions: [], ...task.solution, revealed: true }, "pause", Infinity);
  }
  return (
    <section class="stack conclusion task" aria-label="Tasks">
      <div class="spread">
        <span class="eyebrow">
          Task {current + 1} of {tasks.length}
        </span>
        <div>
          {tasks.map((_, i) => (
            <button
              class={isOpen(i) ? "small" : "small finished"}
              aria-pressed={i === current}
              aria-label={`Task ${i + 1}${isOpen(i) ? "" : " (finished)"}`}
              onClick={() => begin(i)}
            >
              {i + 1}
              {!isOpen(i) && " ✓"}
            </button>
          ))}
        </div>
      </div>
      <div ref={statement} tabIndex={-1} class="stack">
        <p>
          <b>{task.text}</b>
        </p>
        {verdict.won ? (
          <p>
            <b class="good">{success}</b> {reason}
          </p>
        ) : (
          <p class="note">Not yet. {reason}</p>
        )}
      </div>
      {verdict.won &&
        (following === undefined ? (
          <Onward from={lesson.id} next={next} />
        ) : (
          <button class="primary" onClick={() => begin(following)}>
            Next task
          </button>
        ))}
      <Fold key={task.id} title="A hint">
        <p>{task.hint}</p>
        <button onClick={reveal}>Show a solution</button>
      </Fold>
    </section>
  );
}
