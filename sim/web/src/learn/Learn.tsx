// The course: its contents, the lessons, the sandbox and the games.

import { useLayoutEffect } from "preact/hooks";
import { Beyond } from "../course/Beyond";
import { Contents } from "../course/Contents";
import { Glossary } from "../course/Glossary";
import { Models } from "../course/Models";
import { Heading } from "../course/navigation";
import {
  beyondPage,
  contentsPage,
  glossaryPage,
  historyPage,
  modelsPage,
  type Outline,
  type Stop,
} from "../course/outline";
import { HistoryPage } from "../history/HistoryPage";
import type { Loaded } from "../hooks";
import { ScrolledDeck } from "../lecturer/deck";
import { mode } from "../lecturer/mode";
import { useNeighbours } from "../lecturer/Presenter";
import { announce } from "../status";
import { BreakIt } from "./Games";
import { LessonView } from "./Lesson";
import { fromHash } from "./link";
import { startEngine } from "./run";
import { Sandbox } from "./Sandbox";

const views = { lesson: LessonView, sandbox: Sandbox, break: BreakIt };
const pages = {
  [contentsPage.id]: Contents,
  [modelsPage.id]: Models,
  [historyPage.id]: HistoryPage,
  [glossaryPage.id]: Glossary,
  [beyondPage.id]: Beyond,
};

/** Returns the page that has the given id. A site with a single lesson has no table of contents. */
export function stopOf({ stops }: Outline, id: string): Stop | undefined {
  if (id === "" || id === contentsPage.id) return stops.length === 1 ? stops[0] : contentsPage;
  return stops.find((s) => s.id === id);
}

/** Shows the page that the URL names. `followed` is set if the user got here through a link, in which case the heading takes the focus. */
export function Learn({
  course: { value: outline, error },
  followed,
}: {
  course: Loaded<Outline | undefined>;
  followed: boolean;
}) {
  const request = fromHash(location.hash);
  const stop = outline && request && stopOf(outline, request.lesson);
  useNeighbours(outline, stop);
  const isText = stop && !stop.lesson && stop !== historyPage;
  const deck = mode === "present" && isText && <ScrolledDeck />;
  useLayoutEffect(() => void startEngine(), []);
  useLayoutEffect(() => {
    if (!stop) return;
    document.title = `${stop === contentsPage ? "Eventual consistency" : stop.title} · hearsay`;
    if (followed) {
      document.querySelector("h1")!.focus({ preventScroll: true });
      if (!deck) scrollTo(0, 0);
      announce("page", stop.title); // Orca does not speak the new focus if the link that had it is gone
    }
    return () => void (document.title = "hearsay");
  }, [stop]);

  if (!outline)
    return (
      <p class="loading" role="status">
        {error ? `The lessons did not load: ${error} ` : "Loading …"}
        {error && <button onClick={() => location.reload()}>Try again</button>}
      </p>
    );
  if (!stop)
    return (
      <p class="loading" role="alert">
        This link is damaged, or comes from a different version. <a href={`#${contentsPage.id}`}>Go to the contents.</a>
      </p>
    );
  const { stops } = outline;
  const common = {
    outline,
    heading: <Heading outline={outline} stop={stop} />,
    next: stops[stops.indexOf(stop) + 1] ?? (stops.length > 1 ? contentsPage : undefined),
  };
  if (!stop.lesson) {
    const Page = pages[stop.id];
    return (
      <>
        <Page {...common} />
        {deck}
      </>
    );
  }
  const View = views[stop.lesson.kind];
  return <View lesson={stop.lesson} request={{ ...request, lesson: stop.id }} {...common} />;
}
