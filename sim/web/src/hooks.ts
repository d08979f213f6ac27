import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "./format";

export interface Loaded<T> {
  /** The most recent result. It is kept while the next one loads, and after an error. */
  value?: T;
  error?: string;
  /** What was thrown, of which `error` is the message. */
  cause?: unknown;
}

/**
 * Calls load whenever an input changes, and aborts the signal of the previous call. If `every` is set, it also polls that many ms after
 * each result, while the tab is visible.
 */
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>, inputs: unknown[], every?: number): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    async function poll() {
      if (signal.aborted) return;
      if (!every || !document.hidden) {
        try {
          const value = await load(signal);
          if (!signal.aborted) setState({ value });
        } catch (e) {
          if (!signal.aborted) setState((last) => ({ value: last.value, error: messageOf(e), cause: e }));
        }
      }
      if (every) setTimeout(poll, every);
    }
    poll();
    return () => controller.abort();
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

/** Returns the width of an element in pixels, which is 0 at first, and renders the caller again when it changes. */
export function useWidth(ref: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = ref.current!;
    const measure = () => setWidth(element.clientWidth);
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);
  return width;
}
