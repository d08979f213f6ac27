// A recorded run with a time cursor. The engine records the whole run up front, so moving the cursor does not call it.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Engine, type Call, type Judgement, type Lesson, type Recording, type Request } from "../engine";
import { has, reducedMotion } from "../features";
import { messageOf } from "../format";
import { useFrames } from "../hooks";
import { setAddress, toHash } from "./link";
import { paceOf, type Pace } from "./pace";

let engine: Engine | undefined;
let offline: Promise<unknown> | undefined;

/** Starts to download and compile the engine, unless that has begun already. */
export const startEngine = () => (engine ??= new Engine("engine.wasm.gz"));

export const record = (lesson: Lesson, request: Request, signal?: AbortSignal) =>
  ask({ lesson, request }, signal) as Promise<Recording>;

export const judge = (history: string, signal: AbortSignal) => ask({ history }, signal) as Promise<Judgement>;

async function ask(call: Call, signal?: AbortSignal): Promise<unknown> {
  const value = await startEngine().ask(call, signal);
  // The offline copy is stored only after the first run, so that it does not compete with the engine's download.
  if (has("offline"))
    offline ??= navigator.serviceWorker
      ?.register("offline.js")
      .catch((e) => console.warn("The lessons will not work offline:", e));
  return value;
}

interface State {
  /** The request that produced the recording. If the engine rejects a new request, both stay as they were. */
  request: Request;
  /** The request with all changes so far. It differs from `request` while it is being recorded. */
  wanted: Request;
  recording?: Recording;
  /** The position of the cursor, in virtual ms. */
  time: number;
  playing: boolean;
  /** The time at which playback pauses, if it plays only one step. */
  until?: number;
  /** False while the scene waits for a prediction. */
  started: boolean;
  /** The time at which playback stops, because the run has made its point. */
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

/** Returns the setting under which a run takes place. */
export const settingOf = ({ lesson, request }: Pick<Run, "lesson" | "request">) =>
  lesson.settings.find((s) => s.id === request.setting) ?? lesson.settings[0];

/** The state in which a new recording starts: waiting for a prediction, paused, or playing. */
export type Begin = "wait" | "pause" | "play";

/**
 * Returns the state with the cursor at a time. Playback stops at `until`. Without that, it stops at the climax if that
 * lies ahead, and otherwise at the end.
 */
function moved(s: State, to: number, playing: boolean, until?: number): State {
  const stopsAtClimax = playing && (!s.watched || s.time < s.climax);
  const end = until ?? (stopsAtClimax ? s.climax : s.recording!.duration);
  const time = Math.min(to, end);
  return {
    ...s,
    error: undefined,
    time,
    until,
    playing: playing && time < end,
    watched: s.watched || time >= s.climax,
  };
}

const climaxOf = (lesson: Lesson, request: Request, { decisive, duration }: Recording) =>
  lesson.kind === "lesson" && !request.actions?.length ? decisive.at : duration;

export function useRun(lesson: Lesson, first: Request, begin: Begin) {
  const [state, set] = useState<State>({
    request: first,
    wanted: first,
    time: 0,
    climax: 0,
    playing: false,
    started: false,
    watched: false,
    busy: true,
  });
  const [speed, setSpeed] = useState(1);
  /** Whether the messages that carry no writes are shown. */
  const [protocol, setProtocol] = useState(lesson.show?.includes("protocol") ?? false);
  const pace = useMemo(() => state.recording && paceOf(state.recording, protocol), [state.recording, protocol]);
  const latest = useRef<{ controller: AbortController; loaded: Promise<boolean> }>(null);

  /**
   * Records the run again with the given changes, and shows it from the given time. It reports whether that succeeded.
   * If a further change comes first, the two are recorded together, and have the same result.
   */
  function load(changes: Partial<Request>, begin: Begin, from = 0): Promise<boolean> {
    const request = Object.keys(changes).length > 0 ? { ...state.wanted, ...changes } : state.wanted;
    latest.current?.controller.abort();
    const controller = new AbortController();
    const loaded = show(request, begin, from, controller.signal).then((shown) =>
      latest.current!.controller === controller ? shown : latest.current!.loaded,
    );
    latest.current = { controller, loaded };
    return loaded;
  }

  async function show(request: Request, begin: Begin, from: number, signal: AbortSignal): Promise<boolean> {
    const changed = request !== state.request;
    const address = location.hash;
    set((s) => ({ ...s, playing: false, busy: true, wanted: request }));
    try {
      // The same request would give the same recording. It is copied, because views start afresh when they get a new one.
      const recording = await (state.recording && !changed ? { ...state.recording } : record(lesson, request, signal));
      if (signal.aborted || address !== location.hash) return false;
      const fresh = {
        request,
        wanted: request,
        recording,
        climax: climaxOf(lesson, request, recording),
        time: 0,
        playing: false,
        started: begin !== "wait",
        watched: false,
        busy: false,
      };
      set(moved(fresh, begin === "play" && reducedMotion() ? Infinity : from, begin === "play"));
      const dropsAction = state.request.actions?.some((a) => !request.actions?.includes(a));
      if (changed) setAddress(toHash(request), { newEntry: dropsAction });
      return true;
    } catch (e) {
      if (!signal.aborted) set((s) => ({ ...s, busy: false, wanted: s.request, error: messageOf(e) }));
      return false;
    }
  }
  useEffect(() => {
    if (!latest.current) load({}, begin);
    return () => latest.current?.controller.abort();
  }, []);

  // Limiting the length of a frame lets a tab that was hidden resume where it left off.
  const longestFrame = 250;
  useFrames(state.playing, (elapsed) =>
    set((s) => {
      if (!s.playing) return s;
      const film = pace!.toFilm(s.time) + speed * Math.min(elapsed, longestFrame);
      return moved(s, pace!.toTime(film), true, s.until);
    }),
  );

  return {
    ...state,
    lesson,
    load,
    pace,
    speed,
    setSpeed,
    protocol,
    setProtocol,
    seek: (time: number) => set((s) => moved(s, time, false)),
    /** Shows the run as it is when playback first reaches a time. A negative time stands for the wait for a guess. */
    jump: (time: number) => set((s) => moved({ ...s, started: time >= 0, watched: false }, Math.max(0, time), false)),
    /** Plays up to a time. It jumps there if the run is playing already, or if the user prefers reduced motion. */
    advance: (time: number) =>
      set((s) => ({
        ...(s.playing || reducedMotion() ? moved(s, time, false) : moved(s, s.time, true, time)),
        started: true,
      })),
    toggle: () => set((s) => moved(s, s.time < s.recording!.duration ? s.time : 0, !s.playing)),
  };
}
