// The slides of a page, as the presenter's keys see them. The address has the number of the slide, so Page Up needs no
// memory of the way that led there, and works after a reload or a link.

import { useLayoutEffect, useRef } from "preact/hooks";
import { reducedMotion } from "../features";
import { setAddress } from "../learn/link";
import type { Run } from "../learn/run";
import { mode } from "./mode";

/** Whether a move has stayed within its page, or has to be repeated once the page has loaded its run. */
export type Moved = boolean | "wait";

export interface Deck {
  /** Shows the next slide. It returns false at the end of the page. */
  forward: () => Moved;
  /** Undoes `forward`. It returns false at the beginning of the page. */
  back: () => Moved;
  run?: Run;
}

let shown: Deck | undefined;

export const shownDeck = () => shown;

/** Hands the presenter's keys to the calling component while it is shown. */
export function useDeck(deck: Deck) {
  useLayoutEffect(() => {
    shown = deck;
    return () => void (shown = undefined);
  });
}

export const lastSlide = Infinity;

/** The address names the slide that is shown, and during an experiment also the one that it began from. */
type Parameter = "slide" | "from";

/** Returns an address that leads to one of its slides, which are counted from 1 there. */
export function withSlide(address: string, index: number, parameter: Parameter = "slide"): string {
  const [page, rest] = address.split("?");
  const query = new URLSearchParams(rest);
  query.set(parameter, index === lastSlide ? "last" : String(index + 1));
  return `${page || "#"}?${query}`;
}

/** Returns the index of the slide that the address names, if any. */
export function requestedSlide(parameter: Parameter = "slide"): number | undefined {
  const slide = mode === "present" && new URLSearchParams(location.hash.split("?")[1]).get(parameter);
  if (slide === "last") return lastSlide;
  return slide && /^[1-9]\d*$/.test(slide) ? Number(slide) - 1 : undefined;
}

export const noteSlide = (index: number, parameter?: Parameter) =>
  setAddress(withSlide(location.hash, index, parameter));

/** The share of the window by which a click scrolls, so that no line is skipped. */
const screenful = 0.7;

const scroll = (scroller: Element, top: number) =>
  scroller.scrollTo({ top, behavior: reducedMotion() ? "instant" : "smooth" });

/** Makes a page of text a deck, in which each slide is a screenful. */
export function ScrolledDeck() {
  function positions(): number[] {
    const { scrollHeight, clientHeight } = document.documentElement;
    const step = Math.round(screenful * clientHeight);
    const end = scrollHeight - clientHeight;
    return Array.from({ length: Math.ceil(end / step) + 1 }, (_, i) => Math.min(i * step, end));
  }
  function show(index: number): boolean {
    if (index < 0) return false;
    scroll(document.documentElement, positions()[index]);
    noteSlide(index);
    return true;
  }
  useDeck({
    forward: () => show(positions().findIndex((top) => top > scrollY + 1)),
    back: () => show(positions().findLastIndex((top) => top < scrollY - 1)),
  });
  useLayoutEffect(() => {
    const all = positions();
    scrollTo(0, all[Math.min(requestedSlide() ?? 0, all.length - 1)]);
  }, []);
  return null;
}

/**
 * Returns the moves that lead to the button with which a part of a page ends, for when its text is higher than the
 * window. `forward` scrolls until that button is in view and then clicks it, and `back` undoes one such scroll.
 * The scrolls are forgotten when `slide` changes.
 */
export function useOnward(selector: string | undefined, slide: unknown) {
  const scrolled = useRef<{ scroller: Element; top: number }[]>([]);
  useLayoutEffect(() => void (scrolled.current = []), [slide]);
  function forward() {
    const onward = selector && document.querySelector<HTMLElement>(selector);
    if (!onward) return false;
    const column = onward.closest(".column");
    const scroller = column && column.scrollHeight > column.clientHeight ? column : document.documentElement;
    const { scrollTop: top, clientHeight, scrollHeight } = scroller;
    const hidden =
      onward.getBoundingClientRect().bottom - document.querySelector(".presenter")!.getBoundingClientRect().top;
    const isInSlide = getComputedStyle(onward.parentElement!).position === "fixed";
    if (!isInSlide && hidden > 0 && top + clientHeight < scrollHeight - 1) {
      const margin = 20; // px
      scrolled.current.push({ scroller, top });
      scroll(scroller, top + Math.min(hidden + margin, screenful * innerHeight));
      return true;
    }
    if (onward instanceof HTMLAnchorElement) return false; // it leads to the next page
    onward.click();
    return true;
  }
  function back() {
    const last = scrolled.current.pop();
    if (last) scroll(last.scroller, last.top);
    return last !== undefined;
  }
  return { forward, back };
}
