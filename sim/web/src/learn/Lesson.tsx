// A lesson has up to three parts: predict an anomaly and watch it, apply a fix and see its cost, and answer a final question.
// Some lessons begin with an opening, in which the learner predicts a run without the anomaly.
// In a lesson with a slider, the second part varies a setting instead of applying a fix.

import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Onward } from "../course/navigation";
import { slidesOf } from "../lecturer/commentary";
import { requestedSlide } from "../lecturer/deck";
import { mode } from "../lecturer/mode";
import { Panels } from "../lecturer/Panels";
import { useSlides } from "../lecturer/slides";
import { Story } from "../lecturer/Story";
import { useAnnouncement } from "../status";
import { Log } from "./narration";
import { Actions } from "./Actions";
import { captionsOf, sentenceOf } from "./captions";
import { CostText, Drawback, Trial } from "./endings";
import { partsOf, type Part } from "./order";
import { Badges, Choices, describeCosts, Fold, Layout, Next, Share, Verdict, verdictOf, type ViewProps } from "./parts";
import { isRecorded, useRun, type Recorded } from "./run";
import { Citation, Code, showCode } from "./Source";
import { Stage } from "./Stage";
import { Comparison, Figures, Slider, useTried } from "./Vary";

export function LessonView({ outline, lesson, request, heading, next }: ViewProps) {
  const [plain, fix] = lesson.settings;
  const { opening } = lesson;
  const isAlternative = (id?: string) => lesson.settings.slice(1).some((s) => s.id === id);
  const fromStart = !request.setting && !request.check && !request.actions?.length;
  // A link to a question waits for the learner's guess, so that it does not give the answer away.
  const playsAtOnce = (isAlternative(request.setting) || request.actions?.length) && requestedSlide() === undefined;
  const run = useRun(lesson, fromStart ? { ...request, setting: opening?.id } : request, playsAtOnce ? "play" : "wait");
  // The slider moves at once, while its run is still being recorded. It can also return to the first setting.
  const [slid, setSlid] = useState<number>();
  const current = Math.max(
    0,
    lesson.settings.findIndex((s) => s.id === run.request.setting),
  );
  const tried = useTried(run);
  function currentPart(): Part {
    if (run.request.check) return "check";
    if (current > 0 || slid !== undefined) return "fix";
    return opening && run.request.setting === opening.id ? "opening" : "predict";
  }
  const part = currentPart();
  const [guesses, setGuesses] = useState<Record<string, number | undefined>>({});
  const guess = guesses[part];
  // A link can lead straight to a later part, in which case the story has to be shown there.
  const [skipped, setSkipped] = useState(part === "fix" || part === "check");
  // The lesson's texts no longer apply once the learner has added actions.
  const changed = Boolean(run.request.actions?.length);

  const parts = partsOf(lesson);
  const position = parts.findIndex((p) => p.part === part && (part !== "fix" || p.run.setting === run.request.setting));
  const previous = position < 0 ? parts.find((p) => p.part === "predict") : parts[position - 1];
  function retreat() {
    setSlid(undefined);
    run.load({ ...previous!.run, actions: [] }, "wait");
  }
  const endExperiment = () => (mode === "present" ? run.load({ actions: [] }, "wait") : go(part));
  const slides = useMemo(
    () => (mode === "present" ? slidesOf(run, { outline, part, tried }) : []),
    [run.recording, part],
  );
  const shownSlide = useSlides(run, {
    slides,
    onward: ".conclusion .primary",
    retreat: changed ? endExperiment : previous && retreat,
    isExperiment: changed,
  });

  function choose(i: number) {
    setGuesses({ ...guesses, [part]: i });
    run.load({}, "play");
  }
  function go(to: Part) {
    setGuesses({ ...guesses, [to]: undefined });
    if (to !== part) setSkipped(false);
    const setting = {
      opening: opening?.id,
      predict: plain.id,
      fix: part === "fix" ? run.request.setting : fix?.id,
      check: undefined,
    }[to];
    // A presenter steps through a fix, but the many settings of a slider play by themselves.
    const beginFix = mode === "present" && !lesson.slider ? "pause" : "play";
    run.load({ setting, check: to === "check", actions: [] }, to === "fix" ? beginFix : "wait");
  }
  function slide(to: number) {
    setSlid(to);
    run.load({ setting: lesson.settings[to].id, actions: [] }, "play");
  }
  const choices = (
    <Choices
      question={(part === "check" ? lesson.check : part === "opening" ? opening : lesson.question)!}
      guess={guess}
      answer={run.watched && !changed ? run.recording?.answer : undefined}
      choose={choose}
    />
  );
  const intros = {
    opening: choices,
    predict: guesses.opening === undefined ? choices : <Next key="predict">{choices}</Next>,
    fix: lesson.slider ? (
      <Next key="fix">
        <Slider lesson={lesson} at={slid ?? current} move={setSlid} set={slide} />
      </Next>
    ) : (
      fix && (
        <Next key="fix">
          <p class="story">{skipped ? "This run adds a fix to that scene:" : "The same scene again, with a fix:"}</p>
          <p class="fix">
            <b>{fix.label}</b>{" "}
            {fix.code && (
              <span>
                <small>A programmer uses</small> <code>{fix.code}</code>
              </span>
            )}
          </p>
        </Next>
      )
    ),
    check: lesson.check && (
      <Next key="check">
        <p class="eyebrow">Last question</p>
        {choices}
      </Next>
    ),
  };

  const excerpts = lesson.source?.code?.filter((e) => e.text) ?? [];
  const ending = (
    <>
      {lesson.try && <p class="eyebrow">Try it yourself</p>}
      {lesson.try && <Trial {...lesson.try} />}
      {lesson.source && <Citation paper={lesson.source.paper} />}
      {excerpts.length > 0 && <button onClick={showCode}>See the real code</button>}
      <Onward from={lesson.id} next={next} />
      {lesson.elsewhere && <p class="eyebrow">The same idea elsewhere</p>}
      {lesson.elsewhere && (
        <ul class="note">
          {lesson.elsewhere.map((e) => (
            <li>
              {e.system}:{" "}
              <a href={e.url} target="_blank" rel="noreferrer">
                {e.setting}
              </a>
            </li>
          ))}
        </ul>
      )}
    </>
  );
  const afterSettings = lesson.check ? (
    <button class="primary" onClick={() => go("check")}>
      One last question
    </button>
  ) : (
    ending
  );

  const costText = lesson.cost && (
    <p>
      <b>The cost.</b> <CostText outline={outline} cost={lesson.cost} />
    </p>
  );

  function conclusion(run: Recorded) {
    const verdict = <Verdict guess={guess} answer={run.recording.answer} />;
    const figures = <Figures table={run.recording.table} />;
    if (changed)
      return (
        <>
          <p>You have changed the scene.</p>
          <button class="primary" onClick={endExperiment}>
            Back to the lesson
          </button>
        </>
      );
    switch (part) {
      case "opening":
        return (
          <>
            <Explanation text={opening!.explanation}>{verdict}</Explanation>
            <button class="primary" onClick={() => go("predict")}>
              Change one thing
            </button>
          </>
        );
      case "predict":
        return (
          <>
            <Explanation text={plain.explanation}>{verdict}</Explanation>
            {figures}
            {fix ? (
              <button class="primary" onClick={() => go("fix")}>
                {lesson.slider ? "Try other settings" : `Fix it: ${fix.label}`}
              </button>
            ) : (
              afterSettings
            )}
          </>
        );
      case "fix":
        if (lesson.slider) return variation(figures);
        return (
          <>
            <p class="eyebrow fix-again">{fix.label}</p>
            <Explanation text={fix.explanation} />
            {costText}
            {lesson.cost && <Drawback run={run} />}
            {afterSettings}
          </>
        );
      case "check":
        return (
          <>
            <Explanation text={lesson.check!.explanation}>{verdict}</Explanation>
            {figures}
            {ending}
          </>
        );
    }
  }

  function variation(figures: ComponentChildren) {
    const { id, explanation } = lesson.settings[current];
    // Slides keep their order, also after the presenter has gone back.
    const untried = lesson.settings.findIndex((s, i) => i > current && (mode === "present" || !tried.has(s.id)));
    return (
      <>
        <Explanation text={explanation} />
        {figures}
        <Comparison lesson={lesson} tried={tried} current={id} />
        {untried < 0 && costText}
        {untried < 0 ? (
          afterSettings
        ) : (
          <button class="primary" onClick={() => slide(untried)}>
            Next setting: {lesson.settings[untried].label}
          </button>
        )}
      </>
    );
  }

  const shown = isRecorded(run) && run.started;
  // There is nothing to guess on a slider, so its results need not wait for the playback.
  const concluded = shown && (run.watched || (part === "fix" && lesson.slider && !changed));
  function spokenResult(): string {
    if (!isRecorded(run)) return guess === undefined ? "" : "Starting the database.";
    if (!concluded || changed || run.busy) return "";
    const { id, label } = lesson.settings[current];
    if (part === "fix" && lesson.slider) return `${label}. ${describeCosts(tried.get(id) ?? [])}`;
    const decisive = captionsOf(run).findLast((line) => line.at <= run.climax);
    const lead = part === "fix" ? `${label}. ` : verdictOf(guess, run.recording.answer);
    return `${lead}${sentenceOf(decisive)} The explanation is below.`;
  }
  const result = useMemo(spokenResult, [run.recording, run.busy, concluded, guess]);
  useAnnouncement("result", result);
  const lastPart = parts.at(-1)!.part;
  return (
    <Layout
      run={run}
      intro={
        <>
          {heading}
          {(skipped || part === "opening" || part === "predict") && <Story text={lesson.story} {...shownSlide} />}
          {intros[part]}
        </>
      }
      stage={
        <>
          <Stage run={run} />
          {mode === "present" && shown && <Panels {...shownSlide} />}
          {concluded && run.watched && !changed && (
            <button class="small to-conclusion" onClick={showConclusion}>
              To the explanation ↓
            </button>
          )}
        </>
      }
      result={
        <>
          {!shown && (
            <p class="note">
              Take a guess. A real database then plays the scene in your browser, over a simulated network.
            </p>
          )}
          {concluded &&
            (changed ? (
              <div class="stack conclusion">{conclusion(run)}</div>
            ) : (
              <Next key={part} class="conclusion" peek={part === "fix"}>
                {conclusion(run)}
              </Next>
            ))}
          {shown && <Log run={run} />}
        </>
      }
      more={
        shown && (
          <>
            {part === lastPart && concluded && !changed && excerpts.map((e) => <Code excerpt={e} />)}
            {lesson.terms && (
              <Fold title="The terms of this lesson">
                {lesson.terms.map(({ name, definition }) => (
                  <p>
                    <b>{name}:</b> {definition}
                  </p>
                ))}
              </Fold>
            )}
            <Fold title="Which guarantees held?">
              <Badges run={run} />
            </Fold>
            <Fold title="Change the scene yourself">
              <Actions run={run} />
            </Fold>
            <Share run={run} />
          </>
        )
      }
    />
  );
}

/** Has a paragraph for each line of a text. The children begin the first one. */
function Explanation({ text, children }: { text: string; children?: ComponentChildren }) {
  const paragraphs = text.split("\n").map((paragraph, i) => (
    <p>
      {i === 0 && children}
      <span>{paragraph}</span>
    </p>
  ));
  return <>{paragraphs}</>;
}

const showConclusion = () => document.querySelector(".conclusion")!.scrollIntoView();
