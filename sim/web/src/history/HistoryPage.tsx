// The page "Is this history possible?". Its address is #history?text=TEXT&model=NAME, where the model is the one whose proof is shown.

import { useRef, useState } from "preact/hooks";
import { Problem, Select } from "../controls";
import { LessonLink, Onward, type PageProps } from "../course/navigation";
import { historyPage, modelsPage } from "../course/outline";
import { Reference } from "../course/Reference";
import { DownloadError } from "../download";
import { useLoad } from "../hooks";
import { setAddress } from "../learn/link";
import { Choices, Fold, TryAgain, Verdict, verdictOf } from "../learn/parts";
import { judge } from "../learn/run";
import { lastSlide, requestedSlide, useDeck, useOnward, withSlide } from "../lecturer/deck";
import { useAnnouncement } from "../status";
import { examples, models } from "./content";
import { Proof, summaryOf } from "./Proof";
import "./history.css";

const question = {
  text: "Which is the strongest model that allows it?",
  choices: [...models.map((m) => m.name), "None of these"].map((text) => ({ text })),
};

/** A longer text is cut, so that the browser need not lay it out. The engine refuses what remains, because its limits are lower. */
const maxLength = 5000;

interface State {
  text: string;
  guess?: number;
  /** The model whose proof is shown, or -1. With `lastSlide`, it is the model that decides the question. */
  shown: number;
  /** The weakest model whose verdict has been revealed, or -1. */
  reached: number;
}

const stateOf = (text: string, shown = -1): State => ({ text: text.slice(0, maxLength), shown, reached: shown });

function readAddress(): State {
  const query = new URLSearchParams(location.hash.split("?")[1]);
  if (requestedSlide() === lastSlide) return stateOf(query.get("text") ?? examples.at(-1)!.text, lastSlide);
  const shown = models.findIndex((m) => m.name === query.get("model"));
  return stateOf(query.get("text") ?? examples[0].text, shown);
}

function addressOf({ text, shown }: State): string {
  const query = new URLSearchParams({ text });
  if (shown === lastSlide) return withSlide(`#${historyPage.id}?${query}`, lastSlide);
  if (shown >= 0) query.set("model", models[shown].name);
  return `#${historyPage.id}?${query}`;
}

export function HistoryPage({ outline, heading, next }: PageProps) {
  const [state, setState] = useState(readAddress);
  const { text, guess } = state;
  function update(to: State, { newEntry = false } = {}) {
    setState(to);
    setAddress(addressOf(to), { newEntry });
  }
  const judging = useLoad(async (signal) => ({ text, ...(await judge(text, signal)) }), [text]);
  const { value: judged, error } = judging;
  const lacksEngine = judging.cause instanceof DownloadError;
  const mistake = lacksEngine ? undefined : error;

  // While the text has a mistake, the last picture stays, but there is nothing to reveal.
  const verdicts = judged?.text === text ? judged.verdicts : undefined;
  // Each model implies the next, so the refusals come first, and the first "yes" decides the rest.
  const answer = verdicts?.filter((v) => !v.allowed).length ?? models.length;
  const decisive = Math.min(answer, models.length - 1);
  const [shown, reached] = state.shown === lastSlide ? [decisive, decisive] : [state.shown, state.reached];
  const solved = verdicts && reached >= decisive;
  const show = (model: number) => verdicts && update({ ...state, shown: model, reached: Math.max(reached, model) });
  // A guess that is too strong gets its refutation, and any other the proof of the answer.
  const choose = (guess: number) =>
    verdicts && update({ text, guess, shown: Math.min(guess, decisive), reached: decisive });

  const solution = answer < models.length ? `The answer is “${models[answer].name}”.` : "None of the four allows it.";
  useAnnouncement("result", solved ? verdictOf(guess, answer) + solution : "");
  useAnnouncement("proof", verdicts && shown >= 0 ? summaryOf(judged!, shown) : "");

  const example = examples.find((e) => e.text === text);
  const following = examples[example ? examples.indexOf(example) + 1 : 0];
  useAnnouncement("page", example ? `Example ${examples.indexOf(example) + 1}: ${example.title}.` : "");
  // The browser's Back button returns to the user's own text.
  const own = useRef<string>(undefined);
  function openExample(other: string) {
    if (!example) own.current = text;
    update(stateOf(other), { newEntry: !example });
  }
  const ending = useOnward(".typed-history .primary", state);
  function back() {
    const previous = example && (examples[examples.indexOf(example) - 1]?.text ?? own.current);
    if (ending.back()) return true;
    if (shown >= 0) update(stateOf(text, shown - 1));
    else if (previous === undefined) return false;
    else update(stateOf(previous, lastSlide));
    return true;
  }
  const isBusy = !verdicts && !error;
  // A mistake in the presenter's own text keeps the page, but a failed download of the engine does not.
  const forward = () => (error ? !example : ending.forward());
  useDeck({ forward: () => (isBusy ? "wait" : forward()), back: () => (isBusy ? "wait" : back()) });
  function onward() {
    if (shown < decisive)
      return (
        <button class={error ? "" : "primary"} disabled={Boolean(error)} onClick={() => show(shown + 1)}>
          Show: {models[shown + 1].name}
        </button>
      );
    if (!following) return <Onward from={historyPage.id} next={next} />;
    return (
      <button class="primary" onClick={() => openExample(following.text)}>
        Next example
      </button>
    );
  }

  return (
    <div class="typed-history" aria-busy={isBusy}>
      <div class="stack">
        {heading}
        <Editor text={text} error={mistake} set={(text) => update(stateOf(text))} openExample={openExample} />
      </div>
      <section class="card" aria-label="Verdicts">
        <div class="verdicts">
          {models.map(({ name }, i) => (
            <button aria-pressed={verdicts && i === shown} aria-disabled={!verdicts} disabled={lacksEngine} onClick={() => show(i)}>
              {name} <Mark allowed={solved || i <= reached ? verdicts?.[i].allowed : undefined} />
            </button>
          ))}
        </div>
        <div class="stack proof">
          {judged && <Proof key={judged.text} judgement={judged} model={verdicts && shown >= 0 ? shown : undefined} />}
          {!judged && !error && <p class="loading">Loading …</p>}
          {lacksEngine && (
            <div class="spread">
              <Problem text={error} />
              <TryAgain />
            </div>
          )}
          {solved && (
            <p>
              <Verdict guess={guess} answer={answer} />
              {solution} {example?.explanation}{" "}
              <LessonLink stop={outline.stops.find((s) => s.id === example?.lesson)} />
            </p>
          )}
        </div>
      </section>
      <div class="stack">
        <Choices
          question={question}
          guess={guess}
          answer={solved ? answer : undefined}
          disabled={Boolean(error)}
          choose={choose}
        />
        {onward()}
        <p class="note">
          To share it, copy <a href={addressOf(stateOf(text))}>this link without the answer</a>.
        </p>
      </div>
      <Definitions />
    </div>
  );
}

function Mark({ allowed }: { allowed?: boolean }) {
  if (allowed === undefined) return <b>?</b>;
  return <b class={allowed ? "good" : "bad"}>{allowed ? "yes" : "no"}</b>;
}

interface EditorProps {
  text: string;
  error?: string;
  set: (text: string) => void;
  openExample: (text: string) => void;
}

function Editor({ text, error, set, openExample }: EditorProps) {
  const titles = new Map(examples.map((e, i) => [e.text, `${i + 1}. ${e.title}`]));
  if (!titles.has(text)) titles.set(text, "Your own");
  return (
    <>
      <Select
        label="Example"
        value={text}
        set={openExample}
        options={[...titles.keys()]}
        name={(text) => titles.get(text)!}
      />
      <label class="field">
        History
        <textarea
          value={text}
          onInput={(e) => set(e.currentTarget.value)}
          rows={6}
          wrap="off"
          spellcheck={false}
          autocapitalize="off"
          aria-invalid={Boolean(error)}
        />
      </label>
      <Problem text={error} />
      <p class="note">
        A line is a client, and time runs to the right. <code>W(x)1</code> writes 1 to x, <code>R(x)1</code> reads it,
        and dashes make either last longer. Keys start at 0.
      </p>
    </>
  );
}

const Definitions = () => (
  <div class="stack definitions note">
    <p>
      “Causal” here lets clients disagree on the order of concurrent writes to one key. The simulator in the lessons
      checks <b>causal+</b>, which does not. See <a href={`#${modelsPage.id}`}>the map of the guarantees</a>.
    </p>
    <Fold title="The definitions">
      {models.map(({ name, source }) => (
        <p>
          <b>{name}.</b> <Reference {...source} />
        </p>
      ))}
    </Fold>
  </div>
);
