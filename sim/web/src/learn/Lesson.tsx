// A lesson has up to three parts: predict an anomaly and watch it, apply a fix and see its cost, and answer a final question.
// Some lessons begin with an opening, in which the learner predicts a run without the anomaly.
// In a lesson with a slider, the second part varies a setting instead of applying a fix.

import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Copy } from "../controls";
import { CrossReference, Onward } from "../course/navigation";
import type { Outline } from "../course/outline";
import type { Lesson, Recording } from "../engine";
import { useLoad } from "../hooks";
import { mode } from "../lecturer/mode";
import { conceptPanels, explanationPanels, fixPanel, glossaryPanels, Panels, type Panel } from "../lecturer/Panels";
import { Story } from "../lecturer/Story";
import { useAnnouncement } from "../status";
import { Log } from "./narration";
import { Actions } from "./Actions";
import { captionsOf, sentenceOf, stopsOf } from "./captions";
import {
  amount,
  Badges,
  Choices,
  describeCosts,
  Fold,
  Layout,
  Next,
  Share,
  Verdict,
  verdictOf,
  type ViewProps,
} from "./parts";
import { isRecorded, record, useRun, type Recorded } from "./run";
import { Citation, Code, showCode } from "./Source";
import { Stage } from "./Stage";
import { Comparison, Costs, Figures, FullComparison, Slider, useTried } from "./Vary";

type Part = "opening" | "predict" | "fix" | "check";

export function LessonView({ outline, lesson, request, heading, next }: ViewProps) {
  const [plain, fix] = lesson.settings;
  const { opening } = lesson;
  const isAlternative = (id?: string) => lesson.settings.slice(1).some((s) => s.id === id);
  const fromStart = !request.setting && !request.check && !request.actions?.length;
  // A link to a question waits for the learner's guess, so that it does not give the answer away.
  const run = useRun(
    lesson,
    fromStart ? { ...request, setting: opening?.id } : request,
    isAlternative(request.setting) || request.actions?.length ? "play" : "wait",
  );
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
          <button class="primary" onClick={() => go(part)}>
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
    const untried = lesson.settings.findIndex((s, i) => i > current && !tried.has(s.id));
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
  const lastPart = lesson.check ? "check" : fix ? "fix" : "predict";
  return (
    <Layout
      run={run}
      intro={
        <>
          {heading}
          {(skipped || part === "opening" || part === "predict") && <Story text={lesson.story} />}
          {intros[part]}
        </>
      }
      stage={
        <>
          <Stage run={run} />
          {mode === "present" && shown && !changed && !run.busy && (
            <Commentary outline={outline} run={run} part={part} isLast={part === lastPart} tried={tried} />
          )}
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

/**
 * Returns the part whose picture shows the concept. The first run of a topic with a fix shows a design that lacks the
 * concept, such as a counter that loses a like.
 */
const partWithConcept = ({ topic, slider, settings }: Lesson): Part =>
  topic && !slider && settings.length > 1 ? "fix" : "predict";

interface CommentaryProps {
  outline: Outline;
  run: Recorded;
  part: Part;
  /** The lesson ends with this part. */
  isLast: boolean;
  tried: ReturnType<typeof useTried>;
}

/** Shows the texts of a part beside the picture of a slide: the fix before its run, and everything else after a run. */
function Commentary({ outline, run, part, isLast, tried }: CommentaryProps) {
  const { lesson } = run;
  const { settings, slider, cost } = lesson;
  const setting = settings.find((s) => s.id === run.request.setting) ?? settings[0];
  const end = useMemo(() => stopsOf(run).at(-1)!, [run.recording]);
  if (run.time < run.climax) {
    if (part !== "fix" || slider || run.time > 0) return null;
    return <Panels key="before" open panels={[fixPanel(lesson, setting)]} />;
  }

  const { explanation } = { opening: lesson.opening, predict: setting, fix: setting, check: lesson.check }[part]!;
  const why = explanationPanels(explanation);
  if (slider && part === "fix") {
    const last = why.at(-1)!;
    last.body = [last.body, <Costs costs={tried.get(setting.id) ?? []} />];
  }
  // The explanation describes the climax, so it comes before any later steps.
  if (run.time < end) return run.time === run.climax ? <Panels key="climax" panels={why} /> : null;
  const panels: Panel[] = end === run.climax ? why : [];
  const isComplete = part !== "fix" || setting === settings.at(-1);
  if (part === partWithConcept(lesson)) panels.push(...conceptPanels(lesson));
  if (part === "fix" && isComplete && cost) {
    const figures = slider ? <FullComparison run={run} tried={tried} /> : <Drawback run={run} />;
    const text = <CostText outline={outline} cost={cost} />;
    panels.push({ role: "The cost", body: [<p>{text}</p>, figures], wide: Boolean(slider) });
  }
  if (isLast && isComplete) {
    panels.push(...glossaryPanels(lesson));
    if (lesson.try) panels.push({ role: "Try it yourself", body: <Trial {...lesson.try} />, wide: true });
  }
  return <Panels key="after" panels={panels} />;
}

const CostText = ({ outline, cost }: { outline: Outline; cost: NonNullable<Lesson["cost"]> }) => (
  <>
    {cost.text} {cost.see && <CrossReference outline={outline} {...cost.see} />}
  </>
);

const Trial = ({ text, commands }: NonNullable<Lesson["try"]>) => (
  <>
    <p>{text}</p>
    <Copy label="Commands to try" text={commands.join("\n")} />
  </>
);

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

/** Compares the cost of this run with that of the same run without the fix. */
function Drawback({ run }: { run: Recorded }) {
  const { id } = run.lesson.cost!;
  const { value: without } = useLoad(() => record(run.lesson, { ...run.request, setting: undefined }), [run.request]);
  const costOf = (r?: Recording) => r?.costs.find((p) => p.id === id);
  const costs = { before: costOf(without), now: costOf(run.recording)! };
  const most = Math.max(costs.before?.value ?? 0, costs.now.value) || 1;
  return (
    <figure>
      <figcaption class="eyebrow">{costs.now.label}</figcaption>
      <ul class="lanes cost">
        {Object.entries(costs).map(([when, cost]) => (
          <li>
            <span>{when}</span>
            <span class="lane">
              <i style={{ width: `${(100 * (cost?.value ?? 0)) / most}%` }} />
            </span>
            <b>{cost ? amount(cost) : "…"}</b>
          </li>
        ))}
      </ul>
    </figure>
  );
}
