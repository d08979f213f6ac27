// A lesson has three parts: predict an anomaly and watch it, apply a fix and see its cost, and answer a final question.
// Some lessons begin with an opening, in which the learner predicts a run without the anomaly.

import { useState } from "preact/hooks";
import type { Recording } from "../engine";
import { useLoad } from "../hooks";
import { Actions } from "./Actions";
import { amount, Badges, Choices, Fold, Layout, Next, Share, Verdict, type ViewProps } from "./parts";
import { isRecorded, record, useRun, type Recorded } from "./run";
import { Log, Stage } from "./Stage";

export function LessonView({ lesson, request, heading, next }: ViewProps) {
  const [plain, fix] = lesson.settings;
  const { opening } = lesson;
  const fromStart = !request.setting && !request.check && !request.actions?.length;
  // A link to a question waits for the learner's guess, so that it does not give the answer away.
  const run = useRun(lesson, fromStart ? { ...request, setting: opening?.id } : request, request.setting === fix.id || request.actions?.length ? "play" : "wait");
  const part = run.request.check ? "check" : run.request.setting === fix.id ? "fix" : opening && run.request.setting === opening.id ? "opening" : "predict";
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
  function go(to: typeof part) {
    setGuesses({ ...guesses, [to]: undefined });
    if (to !== part) setSkipped(false);
    run.load({ setting: { opening: opening?.id, predict: plain.id, fix: fix.id, check: undefined }[to], check: to === "check", actions: [] }, to === "fix" ? "play" : "wait");
  }
  const choices = <Choices question={(part === "check" ? lesson.check : part === "opening" ? opening : lesson.question)!} guess={guess} answer={run.watched && !changed ? run.recording?.answer : undefined} choose={choose} />;
  const intros = {
    opening: choices,
    predict: guesses.opening === undefined ? choices : <Next key="predict">{choices}</Next>,
    fix: <Next key="fix"><p class="story">{skipped ? "This run adds a fix to that scene:" : "The same scene again, with a fix:"}</p><p class="fix"><b>{fix.label}</b> <span><small>A programmer uses</small> <code>{fix.code}</code></span></p></Next>,
    check: <Next key="check"><p class="eyebrow">Last question</p>{choices}</Next>,
  };

  function conclusion(run: Recorded) {
    const verdict = <Verdict guess={guess} answer={run.recording.answer} />;
    if (changed) return <><p>You have changed the scene.</p><button onClick={() => go(part)}>Back to the lesson</button></>;
    switch (part) {
      case "opening":
        return <><p>{verdict}{opening!.explanation}</p><button class="primary" onClick={() => go("predict")}>Change one thing</button></>;
      case "predict":
        return <><p>{verdict}{plain.explanation}</p><button class="primary" onClick={() => go("fix")}>Fix it: {fix.label}</button></>;
      case "fix":
        return <><p>{fix.explanation}</p><Cost run={run} /><button class="primary" onClick={() => go("check")}>One last question</button></>;
      case "check":
        return (
          <>
            <p>{verdict}{lesson.check!.explanation}</p>
            {next && <a class="button primary" href={`#${next.id}`}>Next: {next.title}</a>}
            <p class="eyebrow">The same idea elsewhere</p>
            <ul class="note">{lesson.elsewhere?.map((e) => <li>{e.system}: <a href={e.url} target="_blank" rel="noreferrer">{e.setting}</a></li>)}</ul>
          </>
        );
    }
  }

  const shown = isRecorded(run) && run.started;
  return (
    <Layout
      run={run}
      intro={<>{heading}{(skipped || part === "opening" || part === "predict") && <p class="story">{lesson.story}</p>}{intros[part]}</>}
      stage={<Stage run={run} />}
      result={
        <>
          {!shown && <p class="note">Take a guess. A real database then plays the scene in your browser, over a simulated network.</p>}
          <div aria-live="polite">{shown && run.watched && (changed ? <div class="stack conclusion">{conclusion(run)}</div> : <Next key={part} class="conclusion" peek={part === "fix"}>{conclusion(run)}</Next>)}</div>
          {shown && <Log run={run} />}
        </>
      }
      more={shown && (
        <>
          <Fold title="Which guarantees held?"><Badges run={run} /></Fold>
          <Fold title="Change the scene yourself"><Actions run={run} /></Fold>
          <Share run={run} />
        </>
      )}
    />
  );
}

/** Compares the price of this run with that of the same run without the fix. */
function Cost({ run }: { run: Recorded }) {
  const { id, text } = run.lesson.price!;
  const { value: without } = useLoad(() => record(run.lesson, { ...run.request, setting: undefined }), [run.request]);
  const priceOf = (r?: Recording) => r?.prices.find((p) => p.id === id);
  const prices = { before: priceOf(without), now: priceOf(run.recording)! };
  const most = Math.max(prices.before?.value ?? 0, prices.now.value) || 1;
  return (
    <>
      <p><b>The cost.</b> {text}</p>
      <figure>
        <figcaption class="eyebrow">{prices.now.label}</figcaption>
        <ul class="lanes cost">
          {Object.entries(prices).map(([when, price]) => (
            <li><span>{when}</span><span class="lane"><i style={{ width: `${(100 * (price?.value ?? 0)) / most}%` }} /></span><b>{price ? amount(price) : "…"}</b></li>
          ))}
        </ul>
      </figure>
    </>
  );
}
