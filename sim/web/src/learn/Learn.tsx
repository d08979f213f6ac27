// The lessons, the sandbox and the games.

import { useLayoutEffect } from "preact/hooks";
import { loadLessons, type Lesson } from "../engine";
import { useLoad } from "../hooks";
import { BreakIt, Guess } from "./Games";
import { LessonView } from "./Lesson";
import { fromHash } from "./link";
import { Sandbox } from "./Sandbox";

const views = { lesson: LessonView, sandbox: Sandbox, break: BreakIt, guess: Guess };
const families = { lesson: "Lessons", sandbox: "Sandboxes", break: "Games", guess: "Games" };

let catalogue: Lesson[] | undefined;

/** Shows the lesson that the URL names. `followed` is set if the user got here through a link, in which case the heading takes the focus. */
export function Learn({ followed }: { followed: boolean }) {
  const { value: all = catalogue, error } = useLoad(async () => (catalogue ??= await loadLessons("lessons.json")), []);
  const request = fromHash(location.hash);
  const lesson = ["", "lessons"].includes(request?.lesson ?? "-") ? all?.[0] : all?.find((l) => l.id === request?.lesson);
  useLayoutEffect(() => {
    if (!lesson) return;
    document.title = `${lesson.title} · hearsay`;
    if (followed) {
      document.querySelector("h1")!.focus();
      scrollTo(0, 0);
    }
    return () => void (document.title = "hearsay");
  }, [lesson]);

  if (!all) return <p class="loading" role="status">{error ? `The lessons did not load: ${error}` : "Loading …"}</p>;
  if (!lesson || !request) return <p class="loading" role="alert">This link is damaged, or comes from a different version. <a href="#lessons">Start with the first lesson.</a></p>;
  const family = all.filter((l) => families[l.kind] === families[lesson.kind]);
  const View = views[lesson.kind];
  const heading = (
    <>
      <nav class="chapters" aria-label={families[lesson.kind]}>
        {family.map((l, i) => l.kind === "lesson"
          ? <a href={`#${l.id}`} aria-current={l === lesson && "page"} title={l.title} aria-label={`${i + 1}. ${l.title}`}>{i + 1}</a>
          : <a href={`#${l.id}`} aria-current={l === lesson && "page"} class="named">{l.title}</a>)}
      </nav>
      <h1 tabIndex={-1}>{lesson.title}</h1>
    </>
  );
  return <View lesson={lesson} request={{ ...request, lesson: lesson.id }} heading={heading} next={all[all.indexOf(lesson) + 1]} />;
}
