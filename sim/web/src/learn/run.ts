// A run and a cursor in it. The engine records the whole run, so moving in time needs no engine.

import { useEffect, useRef, useState } from "preact/hooks";
import { Engine, type Lesson, type Recording, type Request } from "../engine";
import { has, reducedMotion } from "../features";
import { messageOf } from "../format";
import { useFrames } from "../hooks";
import { toHash } from "./link";
import { paceOf, type Pace } from "./pace";

let engine: Engine | undefined;
let offline: Promise<unknown> | undefined;

export async function record(lesson: Lesson, request: Request): Promise<Recording> {
  const recording = await (engine ??= new Engine("engine.wasm")).play(lesson, request);
  // The offline copy comes second, so that it does not compete with the first download.
  if (has("offline")) offline ??= navigator.serviceWorker?.register("offline.js").catch((e) => console.warn("The page will not work offline:", e));
  return recording;
}

interface State {
  /** The request of the recording. A refused request changes neither. */
  request: Request;
  recording?: Recording;
  pace?: Pace;
  /** Virtual ms. */
  time: number;
  playing: boolean;
  /** False while the scene waits for a prediction. */
  started: boolean;
  /** The first playing stops here. */
  climax: number;
  /** The cursor has reached the climax. */
  watched: boolean;
  busy: boolean;
  error?: string;
}

export type Run = ReturnType<typeof useRun>;
/** A run that has its recording. */
export type Recorded = Run & { recording: Recording; pace: Pace };
export const isRecorded = (run: Run): run is Recorded => run.recording !== undefined;

/** Says how a new recording begins: waiting for a prediction, paused, or playing. */
export type Begin = "wait" | "pause" | "play";

function moved(s: State, time: number, playing: boolean): State {
  const end = playing && !s.watched ? s.climax : s.recording!.duration;
  return { ...s, error: undefined, time: Math.min(time, end), playing: playing && time < end, watched: s.watched || time >= s.climax };
}

// A lesson stops at its last answer, while the map still shows the reason for it.
const climaxOf = (lesson: Lesson, request: Request, { operations, duration }: Recording) =>
  lesson.kind === "lesson" && !request.actions?.length ? Math.min(duration, Math.max(...operations.map((o) => o.returned))) : duration;

export function useRun(lesson: Lesson, first: Request, begin: Begin) {
  const [state, set] = useState<State>({ request: first, time: 0, climax: 0, playing: false, started: false, watched: false, busy: true });
  const [speed, setSpeed] = useState(1);
  const ticket = useRef(0);

  /** Records the run with some changes, and shows it from a time on. It reports whether that worked. */
  async function load(changes: Partial<Request>, begin: Begin, from = 0): Promise<boolean> {
    const request = { ...state.request, ...changes };
    const mine = ++ticket.current;
    const address = location.hash;
    set((s) => ({ ...s, playing: false, busy: true }));
    try {
      const recording = await record(lesson, request);
      if (mine !== ticket.current || address !== location.hash) return false;
      const fresh = { request, recording, pace: paceOf(recording), climax: climaxOf(lesson, request, recording), time: 0, playing: false, started: begin !== "wait", watched: false, busy: false };
      set(moved(fresh, begin === "play" && reducedMotion() ? Infinity : from, begin === "play"));
      if (Object.keys(changes).length > 0) history.replaceState(null, "", toHash(request));
      return true;
    } catch (e) {
      if (mine === ticket.current) set((s) => ({ ...s, busy: false, error: messageOf(e) }));
      return false;
    }
  }
  useEffect(() => {
    if (ticket.current === 0) load({}, begin);
    return () => void ticket.current++;
  }, []);

  // A tab that was hidden goes on where it was.
  const longestFrame = 250;
  useFrames(state.playing, (elapsed) =>
    set((s) => (s.playing ? moved(s, s.pace!.toTime(s.pace!.toFilm(s.time) + speed * Math.min(elapsed, longestFrame)), true) : s)));

  return {
    ...state, lesson, load, speed, setSpeed,
    seek: (time: number) => set((s) => moved(s, time, false)),
    toggle: () => set((s) => moved(s, s.time < s.recording!.duration ? s.time : 0, !s.playing)),
  };
}
