// The order of the course. It is derived from lessons.json, which on a lecturer's site may hold any list of lessons.

import type { Lesson } from "../engine";

/** A page of the course: a lesson, a sandbox, a game, or a page of text. */
export interface Stop {
  id: string;
  title: string;
  lesson?: Lesson;
  /** The subtitle: what the page is about, in the words of a textbook. */
  concept?: string;
  /** The number of a lesson, or its letter in the appendix. Other stops have none. */
  label?: string;
  /** What a page that is not a lesson adds to the glossary. */
  terms?: Lesson["terms"];
}

export interface Chapter {
  title: string;
  about?: string;
  appendix?: boolean;
  stops: Stop[];
}

export interface Outline {
  chapters: Chapter[];
  stops: Stop[];
  /** Whether the site has hearsay's own course, which the introduction, the map of models and the last page describe. */
  complete: boolean;
}

export const contentsPage: Stop = { id: "lessons", title: "Contents" };
export const modelsPage: Stop = {
  id: "models",
  title: "A map of the guarantees",
  concept: "Consistency models",
  terms: [
    {
      name: "Consistency model",
      definition: "A guarantee about what reads may return: it says which histories are possible.",
    },
  ],
};
export const historyPage: Stop = {
  id: "history",
  title: "Is this history possible?",
  concept: "Linearizable, sequential, causal and FIFO",
  terms: [
    {
      name: "History",
      definition: "A record of each client’s reads and writes, with their values and when they began and ended.",
    },
  ],
};
export const glossaryPage: Stop = { id: "glossary", title: "Glossary", concept: "The terms of all lessons" };
export const beyondPage: Stop = {
  id: "beyond",
  title: "What this course leaves out",
  concept: "Read repair, sharding and consensus",
};

export function outlineOf(lessons: Lesson[]): Outline {
  const complete = lessons.some((l) => l.chapter === "anomalies");
  const hasGlossary = lessons.length > 1 && lessons.some((l) => l.terms?.length);
  const of = (chapter: Lesson["chapter"], ...pages: Stop[]): Stop[] => [
    ...lessons
      .filter((l) => l.chapter === chapter)
      .map((lesson) => ({ id: lesson.id, title: lesson.title, concept: lesson.concept, lesson })),
    ...(complete ? pages : []),
  ];
  const chapters = [
    {
      title: "What you can observe",
      about: "What people see when replicas differ, what an app can do about it, and at what cost.",
      stops: of("anomalies", modelsPage),
    },
    {
      title: "How it works",
      about: "The messages and the bookkeeping with which the nodes come to agree.",
      stops: of("mechanisms"),
    },
    {
      title: "Conflicts",
      about: "How to tell that two writes are concurrent, and how to merge them without losing either.",
      stops: of("conflicts"),
    },
    {
      title: "Quorums",
      about: "How an app that waits for enough nodes avoids stale reads, and what more it needs for linearizability.",
      stops: of("quorums"),
    },
    {
      title: "Practice",
      about: "Tasks and games in which you choose the settings and cause the faults, and histories to classify.",
      stops: of("practice", historyPage),
    },
    { title: complete ? "More lessons" : "Lessons", stops: of(undefined) },
    {
      title: "Review",
      about: "The terms to remember from the lessons, and where to read on.",
      stops: [...(hasGlossary ? [glossaryPage] : []), ...(complete ? [beyondPage] : [])],
    },
    {
      title: "Workers KV",
      appendix: true,
      about: "What a cache in front of the replicas adds, and how to test an app against it.",
      stops: of("appendix"),
    },
  ].filter((c) => c.stops.length > 0);
  const stops = chapters.flatMap((c) => c.stops);
  const numbered = stops.filter((s) => s.lesson?.kind === "lesson" && s.lesson.chapter !== "appendix");
  const lettered = stops.filter((s) => s.lesson?.chapter === "appendix");
  for (const [i, stop] of numbered.entries()) stop.label = String(i + 1);
  for (const [i, stop] of lettered.entries()) stop.label = String.fromCharCode("A".charCodeAt(0) + i);
  return { chapters, stops, complete };
}

/** Returns the tab of the header to which a stop belongs. */
export const tabOf = ({ lesson }: Stop) =>
  ({ lesson: "Lessons", sandbox: "Sandbox", break: "Games" })[lesson?.kind ?? "lesson"];
