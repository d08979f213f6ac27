// Presenter mode. Two keys lead through a whole course, because a clicker sends only Page Down and Page Up.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { contentsPage, type Outline, type Stop } from "../course/outline";
import { toHash } from "../learn/link";
import { partsOf } from "../learn/order";
import type { Run } from "../learn/run";
import { lastSlide, shownDeck, withSlide, type Moved } from "./deck";
import { switchTo } from "./mode";

/** Is undefined from the moment at which a key leaves a page until the next one is shown. */
let neighbours: { previous?: Stop; next?: Stop } | undefined = {};
/** The address at which Page Down has left each page, which may have the presenter's own actions. */
const leftAt = new Map<Stop, string>();
let shownStop: Stop | undefined;

/** Tells the presenter's keys where in the course the shown page is. */
export function useNeighbours(outline?: Outline, stop?: Stop) {
  useLayoutEffect(() => {
    const stops = outline?.stops ?? [];
    const pages = stops.length > 1 ? [contentsPage, ...stops] : stops;
    const i = stop ? pages.indexOf(stop) : NaN;
    shownStop = stop;
    neighbours = { previous: pages[i - 1], next: pages[i + 1] };
    return () => void (neighbours = {});
  }, [outline, stop]);
}

function leaveFor(address: string) {
  neighbours = undefined;
  location.hash = address;
}

function forward(): Moved {
  if (!neighbours) return "wait";
  const moved = shownDeck()?.forward();
  if (moved || !neighbours.next) return moved ?? false;
  leftAt.set(shownStop!, location.hash);
  leaveFor(neighbours.next.id);
  return true;
}

function back(): Moved {
  if (!neighbours) return "wait";
  const moved = shownDeck()?.back();
  const { previous } = neighbours;
  if (moved || !previous) return moved ?? false;
  const { id, lesson } = previous;
  const lastPart =
    lesson?.kind === "lesson" ? toHash({ lesson: id, seed: 1, ...partsOf(lesson).at(-1)!.run }) : `#${id}`;
  leaveFor(withSlide(leftAt.get(previous) || lastPart, lastSlide));
  return true;
}

/** The clicks that wait for a run to load. None is dropped, unless a key is held. */
const waiting: (() => Moved)[] = [];
const maxWaiting = 4;

function perform(move: () => Moved) {
  if (waiting.length < maxWaiting && waiting.push(move) === 1) performWaiting();
}

function performWaiting() {
  if (waiting[0]() !== "wait") waiting.shift();
  if (waiting.length > 0) requestAnimationFrame(performWaiting);
}

function guess(key: string) {
  const choice = document.querySelectorAll<HTMLElement>(".choices button")[Number(key) - 1];
  if (choice?.getClientRects().length) choice.click();
}

function toggle() {
  const run = shownDeck()?.run;
  if (run?.started) run.toggle();
  else if (run?.recording) run.load({}, "play");
}

/** Runs an action on the run once it has started. */
const whenStarted = (action: (run: Run) => void) => () => {
  const run = shownDeck()?.run;
  if (run?.started) action(run);
};

function toggleFullScreen() {
  const change = document.fullscreenElement
    ? document.exitFullscreen()
    : document.documentElement.requestFullscreen?.();
  change?.catch((e) => console.warn("The browser refused full screen:", e));
}

interface Shortcut {
  keys: string[];
  names: string[];
  text: string;
  act: (key: string) => void;
}

export function Presenter() {
  const help = useRef<HTMLDialogElement>(null);
  const [blank, setBlank] = useState(false);
  const [text, setText] = useState(false);
  const [diagram, setDiagram] = useState(false);
  useLayoutEffect(() => {
    document.documentElement.classList.toggle("slide", !text);
    document.documentElement.classList.toggle("no-diagram", !diagram);
    dispatchEvent(new Event("resize")); // so that the scene fits itself into its new room
  }, [text, diagram]);
  const showHelp = () => help.current!.showModal();
  const shortcuts: Shortcut[] = [
    {
      keys: ["PageDown", "ArrowRight"],
      names: ["Page Down", "→"],
      text: "Next slide",
      act: () => perform(forward),
    },
    {
      keys: ["PageUp", "ArrowLeft"],
      names: ["Page Up", "←"],
      text: "Previous slide",
      act: () => perform(back),
    },
    {
      keys: [..."123456789"],
      names: ["1", "2", "…"],
      text: "Enter the guess of the class",
      act: guess,
    },
    {
      keys: [" ", "k"],
      names: ["Space", "K"],
      text: "Play or pause",
      act: toggle,
    },
    { keys: ["Home"], names: ["Home"], text: "To the start of the run", act: whenStarted((run) => run.seek(0)) },
    { keys: ["End"], names: ["End"], text: "To the end of the run", act: whenStarted((run) => run.seek(Infinity)) },
    { keys: ["t"], names: ["T"], text: "Show or hide the text", act: () => setText((shown) => !shown) },
    { keys: ["d"], names: ["D"], text: "Show or hide the diagram", act: () => setDiagram((shown) => !shown) },
    { keys: ["b", "."], names: ["B", "."], text: "Blank the screen", act: () => setBlank(true) },
    { keys: ["f"], names: ["F"], text: "Full screen", act: toggleFullScreen },
    { keys: ["?"], names: ["?"], text: "Show these keys", act: showHelp },
    { keys: ["q"], names: ["Q"], text: "Leave presenter mode", act: () => switchTo() },
  ];

  useLayoutEffect(() => {
    function onKey(e: KeyboardEvent) {
      if (e.ctrlKey || e.metaKey || e.altKey || e.defaultPrevented) return;
      const key = e.key.length === 1 ? e.key.toLowerCase() : e.key;
      const shortcut = shortcuts.find((s) => s.keys.includes(key));
      if (!blank && (!shortcut || belongsTo(e.target as Element, key))) return;
      e.preventDefault();
      // A clicker has no Escape, so any of its keys brings the lesson back.
      if (blank) setBlank(false);
      else if (help.current!.open) help.current!.close();
      else shortcut!.act(key);
    }
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [blank]);

  return (
    <footer class="mode presenter row">
      <button class="small" onClick={showHelp}>
        Keys <kbd aria-hidden="true">?</kbd>
      </button>
      <button class="small" aria-pressed={text} onClick={() => setText(!text)}>
        Text <kbd aria-hidden="true">T</kbd>
      </button>
      <button class="small" aria-pressed={diagram} onClick={() => setDiagram(!diagram)}>
        Diagram <kbd aria-hidden="true">D</kbd>
      </button>
      <button class="small" onClick={() => switchTo()}>
        Leave
      </button>
      <dialog ref={help} aria-labelledby="keys">
        <form method="dialog" class="stack">
          <div class="spread">
            <h2 id="keys">Keys for presenting</h2>
            <button class="small">Close</button>
          </div>
          <dl>
            {shortcuts.map((s) => (
              <>
                <dt>
                  {s.names.map((name) => (
                    <kbd>{name}</kbd>
                  ))}
                </dt>
                <dd>{s.text}</dd>
              </>
            ))}
          </dl>
        </form>
      </dialog>
      {blank && <div class="blank" onClick={() => setBlank(false)} />}
    </footer>
  );
}

/** Reports whether the focused control needs a key for itself. The clicker's keys work wherever the focus is. */
function belongsTo(control: Element, key: string): boolean {
  if (key.startsWith("Page")) return false;
  if (control.matches("input[type=range]")) return /^(Arrow|Home|End)/.test(key);
  return control.matches("input, select, textarea") || (key === " " && control.matches("button, summary"));
}
