// Components that the lessons, the sandbox and the games share.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Copy, Problem } from "../controls";
import type { Outline, Stop } from "../course/outline";
import type { GuaranteeResult, Lesson, Cost, Question, Request } from "../engine";
import { duration } from "../format";
import { Download, Snippet } from "../lecturer/Embed";
import { addressOf, isStacked, mayAttract } from "../lecturer/mode";
import { addPlaces } from "../map/places";
import { announce } from "../status";
import type { Recorded, Run } from "./run";

export interface ViewProps {
  outline: Outline;
  lesson: Lesson;
  request: Request;
  heading: ComponentChildren;
  next?: Stop;
}

/** Places the text next to the stage on a wide screen. On a phone the order is intro, stage, result, more. */
export function Layout({
  run,
  intro,
  stage,
  result,
  more,
}: { run: Run } & Record<"intro" | "stage" | "result" | "more", ComponentChildren>) {
  useMemo(() => addPlaces(run.lesson.regions), [run.lesson]);
  return (
    <div class={`learn ${run.lesson.kind} ${run.started ? "started" : ""}`} aria-busy={run.busy}>
      <div class="column">
        <div class="intro">{intro}</div>
        <div class="result">{result}</div>
      </div>
      <div class="column">
        <div class="stage">{stage}</div>
        <div class="more">{more}</div>
      </div>
      {(run.error || run.recording?.violation) && (
        <div class="toast">
          <Problem
            text={
              run.error ?? `You found a bug in hearsay. Please report it with this link. ${run.recording!.violation}`
            }
          />
          {!run.recording && <Retry lesson={run.lesson} />}
        </div>
      )}
    </div>
  );
}

/** Restarts the view, as following a link does. */
const restart = () => dispatchEvent(new HashChangeEvent("hashchange"));

export const TryAgain = () => (
  <button class="small" onClick={restart}>
    Try again
  </button>
);

/** Offers the same run again, in case a download has failed, and the lesson's start, in case the link is at fault. */
function Retry({ lesson }: { lesson: Lesson }) {
  const start = `#${lesson.id}`;
  return (
    <p class="row">
      <TryAgain />
      <a href={start} onClick={() => location.hash === start && restart()}>
        Start again
      </a>
    </p>
  );
}

/**
 * A block that scrolls into view when it appears, and takes the focus if the focused control was removed. With
 * `peek`, only its first lines scroll into view.
 */
export function Next({
  children,
  class: more = "",
  peek,
}: {
  children: ComponentChildren;
  class?: string;
  peek?: boolean;
}) {
  const block = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!mayAttract()) return;
    if (document.activeElement === document.body) block.current!.focus({ preventScroll: true });
    // The explanation of a lesson must not push its decisive moment off the screen.
    if (isStacked() && block.current!.closest(".lesson .result")) return;
    const firstLines = 100; // px
    const hidden = block.current!.getBoundingClientRect().top + firstLines - innerHeight;
    if (!peek) block.current!.scrollIntoView({ block: "nearest" });
    else if (hidden > 0) scrollBy(0, hidden);
  }, []);
  return (
    <div ref={block} tabIndex={-1} class={`stack ${more}`}>
      {children}
    </div>
  );
}

/** A question of more letters than this is smaller on a slide. */
const longQuestion = 70;

/** A multiple-choice question. The guess can be changed until `answer` is set, which marks the correct choice. */
export function Choices({
  question,
  guess,
  answer,
  disabled,
  choose,
}: {
  question: Question;
  guess?: number;
  answer?: number;
  disabled?: boolean;
  choose: (i: number) => void;
}) {
  const open = answer === undefined && !disabled;
  function mark(i: number) {
    if (answer === undefined) return "";
    if (i === answer) return "right";
    return i === guess ? "wrong" : "";
  }
  return (
    <fieldset class="choices">
      <legend class={question.text.length > longQuestion ? "long" : ""}>{question.text}</legend>
      {question.choices.map(({ text }, i) => (
        <button class={mark(i)} aria-pressed={i === guess} aria-disabled={!open} onClick={() => open && choose(i)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}

/** Says whether a guess was right, if there was one. */
export function verdictOf(guess: number | undefined, answer: number): string {
  if (guess === undefined) return "";
  return guess === answer ? "You were right. " : "Not this time. ";
}

export function Verdict({ guess, answer }: { guess?: number; answer: number }) {
  if (guess === undefined) return null;
  return <b class={guess === answer ? "good" : "bad"}>{verdictOf(guess, answer)}</b>;
}

function textOf({ value, unit, failed, unfinished }: Cost): string {
  if (unfinished) return "not yet";
  if (failed) return `${duration(value)}, failed`;
  return unit === "ms" ? duration(value) : String(value);
}

export const amount = (cost: Cost) => (cost.failed ? <span class="bad">{textOf(cost)}</span> : textOf(cost));

/** Returns a sentence for each cost. */
export const describeCosts = (costs: Cost[]) => costs.map((cost) => `${cost.label}: ${textOf(cost)}.`).join(" ");

export function Fold({ title, open, children }: { title: string; open?: boolean; children: ComponentChildren }) {
  return (
    <details open={open}>
      <summary>{title}</summary>
      <div class="stack">{children}</div>
    </details>
  );
}

/** Lists the guarantees. One is marked as violated when the cursor reaches the violation, which is explained on request. */
export function Badges({ run }: { run: Recorded }) {
  const [explained, setExplained] = useState<GuaranteeResult>();
  // Going back to one violation must not hide the later ones.
  const time = explained?.broken!.at === run.time ? Infinity : run.time;
  function explain(guarantee: GuaranteeResult) {
    setExplained(guarantee);
    announce("violation", guarantee.broken!.text);
    run.seek(guarantee.broken!.at);
  }
  return (
    <>
      <ul class="badges" aria-label="Guarantees">
        {run.recording.guarantees.map((guarantee) => {
          const state = stateOf(guarantee, time);
          return (
            <li class={state}>
              <Mark state={state === "held" ? "holding" : state} />
              <span>
                {guarantee.term} <small>{guarantee.label}</small>
              </span>
              {state === "broken" && (
                <>
                  <button class="link" onClick={() => explain(guarantee)}>
                    Show me
                  </button>
                  <p>{guarantee === explained && guarantee.broken!.text}</p>
                </>
              )}
            </li>
          );
        })}
      </ul>
      <Legend states={["guaranteed", "holding", "broken"]} />
    </>
  );
}

const marks = {
  guaranteed: { sign: "✓", text: "guaranteed", color: "good" },
  held: { sign: "○", text: "happened to hold", color: "" },
  holding: { sign: "○", text: "held so far", color: "" },
  broken: { sign: "✗", text: "violated", color: "bad" },
};

type State = keyof typeof marks;

/** Returns the state of a badge at the given time, by default at the end of the run. */
export function stateOf({ guaranteed, broken }: GuaranteeResult, time = Infinity): State {
  if (broken && broken.at <= time) return "broken";
  return guaranteed ? "guaranteed" : "held";
}

export const Mark = ({ state }: { state: State }) => (
  <b role="img" class={marks[state].color} aria-label={marks[state].text}>
    {marks[state].sign}
  </b>
);

export const Legend = ({ states }: { states: State[] }) => (
  <p class="note">{states.map((state) => `${marks[state].sign} ${marks[state].text}`).join(" · ")}</p>
);

export function Share({ run }: { run: Recorded }) {
  const { digest, commands } = run.recording;
  return (
    <Fold title="Share this run, or run it on your machine">
      <p class="note">
        This link gives everyone the same run, with the fingerprint <code id="digest">{digest}</code>.
      </p>
      <Copy label="Link" text={addressOf(run.request)} />
      <Snippet lesson={run.lesson} request={run.request} />
      <Download lesson={run.lesson} />
      <p class="note">To repeat it in a terminal:</p>
      <Copy label="Command for the simulator" text={commands.native} />
      {commands.live && (
        <>
          <p class="note">To run it on real nodes:</p>
          <Copy label="Command for real nodes" text={commands.live} />
        </>
      )}
    </Fold>
  );
}
