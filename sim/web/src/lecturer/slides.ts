// The slides of a run. Which one is shown follows from the run's cursor, so the mouse and the clicker can take turns.

import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Request } from "../engine";
import { stopsOf } from "../learn/captions";
import { isRecorded, settingOf, type Recorded, type Run } from "../learn/run";
import { lastSlide, noteSlide, requestedSlide, useDeck, useOnward, type Moved } from "./deck";
import { mode } from "./mode";
import type { Panel } from "./Panels";

export interface Slide {
  /** The position of the cursor, or `waiting`. */
  time: number;
  /** The index of the story's sentence that takes the place of the question. */
  sentence?: number;
  panel?: Panel;
}

/** The time of the slides that precede a run. */
export const waiting = -1;

/** A slide, and the moves to its neighbours that differ only in their text. */
export interface Shown extends Partial<Slide> {
  previous?: () => void;
  next?: () => void;
}

/** Returns a slide for the start of a run and for each of its stops. */
export const stepsOf = (run: Recorded): Slide[] => [...new Set([0, ...stopsOf(run)])].map((time) => ({ time }));

/** With the key T, and in a narrow window, the page has all its text at once. */
const hasAllText = () => !document.documentElement.matches(".slide") || matchMedia("(max-width: 56rem)").matches;

interface Part {
  slides: Slide[];
  /** Selects the button that leads from the last slide to the next part. */
  onward?: string;
  /** Loads the previous part of the page, if there is one. */
  retreat?: () => unknown;
  /** The presenter's own actions have replaced the slides. Once they are gone, the earlier slide returns. */
  isExperiment?: boolean;
}

/** Lets the presenter's keys step through the slides of a run, and returns the one that is shown. */
export function useSlides(run: Run, { slides, onward, retreat, isExperiment }: Part): Shown {
  const [chosen, choose] = useState<{ request: Request; index: number }>();
  /** The slide to show once the run has been recorded. */
  const [pending, setPending] = useState(() => requestedSlide());
  /** The latest slide outside of an experiment. */
  const place = useRef({ index: requestedSlide("from") ?? 0, setting: settingOf(run), isLeft: false });
  /** Whether that slide has shown all messages, which dropping one switches on. */
  const hadProtocol = useRef(run.protocol);
  const time = run.started ? run.time : waiting;
  const isChosen = chosen?.request === run.request && slides[chosen.index]?.time === time;
  const resting = isChosen ? chosen.index : slides.findIndex((s) => s.time === time);
  /** It is -1 between two slides. */
  const current = run.playing ? -1 : resting;
  const ending = useOnward(onward, `${run.recording?.digest} ${time}`);

  function show(index: number, move = run.jump) {
    choose({ request: run.request, index });
    const to = slides[index].time;
    if (to !== time || run.playing) move(to);
  }
  const turnsText = (step: number) => current >= 0 && slides[current + step]?.time === time;

  const hasFailed = !run.busy && !isRecorded(run);
  function forward(): Moved {
    const following = slides.findIndex((s) => s.time > time);
    if (hasFailed) run.load({}, "wait");
    else if (pending !== undefined) return "wait";
    else if (turnsText(1) && !hasAllText()) show(current + 1);
    else if (run.busy) return "wait";
    else if (following >= 0) show(following, run.advance);
    else return ending.forward();
    return true;
  }
  function back(): Moved {
    if (hasFailed) return false;
    if (pending !== undefined) return "wait";
    const preceding = slides.findLastIndex((s) => s.time < time || (run.playing && s.time === time));
    if (turnsText(-1) && !hasAllText()) show(current - 1);
    else if (run.busy) return "wait";
    else if (ending.back()) return true;
    else if (preceding >= 0) show(preceding);
    else if (!retreat) return false;
    else {
      retreat();
      if (!isExperiment) setPending(lastSlide);
    }
    return true;
  }
  useDeck({ forward, back, run });

  // Between two slides, the address has the earlier one.
  const noted = resting >= 0 || run.playing ? current : slides.findLastIndex((s) => s.time < time && !s.panel);
  useLayoutEffect(() => {
    if (mode !== "present" || run.busy || !isRecorded(run)) return;
    const { index, setting, isLeft } = place.current;
    const resumes = isLeft && !isExperiment && setting === settingOf(run);
    if (resumes) run.setProtocol(hadProtocol.current);
    else if (!isExperiment) hadProtocol.current = run.protocol;
    const wanted = resumes ? index : pending;
    const shown = wanted === undefined ? noted : Math.min(wanted, slides.length - 1);
    if (wanted !== undefined) show(shown);
    if (shown >= 0) noteSlide(shown);
    if (isExperiment) noteSlide(index, "from");
    place.current = {
      index: isExperiment || shown < 0 ? index : shown,
      setting: settingOf(run),
      isLeft: Boolean(isExperiment),
    };
    setPending(undefined);
  }, [noted, pending, run.busy, run.recording]);

  const turn = (step: number) => (turnsText(step) ? () => show(current + step) : undefined);
  // Until the run is there, the first sentence of the story would pretend to be the requested slide.
  const early = pending === undefined ? current : Math.min(pending, slides.length - 1);
  return { ...slides[early], previous: turn(-1), next: turn(1) };
}

/** Presents the run of a sandbox or a game. */
export function useSteps(run: Run) {
  const slides = useMemo(() => (mode === "present" && isRecorded(run) ? stepsOf(run) : []), [run.recording]);
  useSlides(run, { slides });
}
