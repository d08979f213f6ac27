import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** Smaller text would be hard to read, so content that is still too high scrolls. */
const minZoom = 0.7;
/** Content that shrinks also gains width and may rearrange itself, so it shrinks in steps. */
const largestStep = 0.06;
const slack = 2; // px, because the measured heights are rounded

interface Props {
  class: string;
  /** The content returns to its full size when this value or the size of the window changes. */
  subject: unknown;
  children: ComponentChildren;
}

/** Scales its only child down until it fits the height that the style sheet allows. */
export function Fit({ class: name, subject, children }: Props) {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const outer = frame.current!;
    const content = outer.firstElementChild as HTMLElement;
    let request = 0;
    function zoomTo(zoom: number) {
      content.style.zoom = String(zoom);
      observer.disconnect();
      observer.observe(content); // reports once, even if the size stays the same
    }
    function shrink() {
      const zoom = Number(content.style.zoom);
      if (outer.scrollHeight <= outer.clientHeight || zoom <= minZoom) return;
      const fitting = (zoom * (outer.clientHeight - slack)) / outer.scrollHeight;
      zoomTo(Math.max(minZoom, zoom - largestStep, fitting));
    }
    const observer = new ResizeObserver(() => {
      cancelAnimationFrame(request);
      request = requestAnimationFrame(shrink);
    });
    const reset = () => zoomTo(1);
    reset();
    addEventListener("resize", reset);
    return () => {
      removeEventListener("resize", reset);
      cancelAnimationFrame(request);
      observer.disconnect();
    };
  }, [subject]);
  return (
    <div ref={frame} class={`fit ${name}`}>
      {children}
    </div>
  );
}
