import { useEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "./format";

export interface Loaded<T> {
  /** The most recent result. It is kept while the next one loads, and after an error. */
  value?: T;
  error?: string;
}

/** Calls load whenever an input changes. If `every` is set, it also polls that many ms after each result, while the tab is visible. */
export function useLoad<T>(load: () => Promise<T>, inputs: unknown[], every?: number): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => {
    let wanted = true;
    async function poll() {
      if (!wanted) return;
      if (!every || !document.hidden) {
        try {
          const value = await load();
          if (wanted) setState({ value });
        } catch (e) {
          if (wanted) setState((last) => ({ value: last.value, error: messageOf(e) }));
        }
      }
      if (every) setTimeout(poll, every);
    }
    poll();
    return () => void (wanted = false);
  }, inputs);
  return state;
}

/** Calls draw before each animation frame while active is true, passing the ms since the previous frame. */
export function useFrames(active: boolean, draw: (elapsed: number) => void) {
  const latest = useRef(draw);
  latest.current = draw;
  useEffect(() => {
    if (!active) return;
    let last: number | undefined;
    let request = requestAnimationFrame(function frame(now) {
      latest.current(now - (last ?? now));
      last = now;
      request = requestAnimationFrame(frame);
    });
    return () => cancelAnimationFrame(request);
  }, [active]);
}
