// The text beside the picture of a slide. A run is followed by a few panels, which are shown one after another.

import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { Lesson, Setting } from "../engine";
import { Fit } from "../learn/Fit";
import type { Shown } from "./slides";

/** A panel has room for about this many letters. */
const room = 430;

export interface Panel {
  /** The role of the panel in the lesson, such as "The cost". */
  role: string;
  title?: string;
  body: ComponentChildren;
  /** The panel takes the place of the picture. */
  wide?: boolean;
}

export function Panels({ panel, previous, next }: Shown) {
  useLayoutEffect(() => {
    const refit = () => void dispatchEvent(new Event("resize")); // the scene has more or less room now
    refit();
    return refit;
  }, [panel]);
  return (
    <div class="panels" aria-live="polite">
      {panel && (
        <section key={panel} class={panel.wide ? "panel wide" : "panel"} aria-label={panel.role}>
          <Fit class="panel-text" subject={panel}>
            <div>
              <p class="role">{panel.role}</p>
              {panel.title && <h2>{panel.title}</h2>}
              {panel.body}
            </div>
          </Fit>
        </section>
      )}
      {previous && (
        <button class="small previous" aria-label="Previous text" onClick={previous}>
          ←
        </button>
      )}
      {next && (
        <button class="small next" aria-label="Next text" onClick={next}>
          →
        </button>
      )}
    </div>
  );
}

/** Distributes texts over as few panels as have room for them. */
function paginate<T>(items: T[], textOf: (item: T) => string): T[][] {
  const pages: T[][] = [];
  for (const item of items) {
    const page = pages.at(-1);
    if (page && [...page, item].map(textOf).join("").length <= room) page.push(item);
    else pages.push([item]);
  }
  return pages;
}

/** Returns the panels of an explanation, which has a line for each paragraph. */
export const explanationPanels = (text: string): Panel[] =>
  paginate(text.split("\n"), String).map((page) => ({ role: "Why", body: page.map((line) => <p>{line}</p>) }));

type Terms = NonNullable<Lesson["terms"]>;

const definitionsOf = (terms: Terms, title?: string) =>
  terms.map(({ name, definition }) => (
    <p>
      {name !== title && <b>{name}:</b>} {definition}
    </p>
  ));

const termPanels = (terms: Terms, role: string, title?: string): Panel[] =>
  paginate(terms, (t) => t.name + t.definition).map((page) => ({ role, title, body: definitionsOf(page, title) }));

/** Returns the terms whose names occur in a text. An abbreviation in parentheses is not part of a name. */
const termsIn = (text: string, terms: Terms) =>
  terms.filter((t) => text.toLowerCase().includes(t.name.split(" (")[0].toLowerCase()));

/** Returns the terms that define the concept of a lesson: those that it names, or else the first. */
function centralTerms({ concept, terms = [] }: Lesson): Terms {
  if (!concept) return [];
  const named = termsIn(concept, terms);
  return named.length > 0 ? named : terms.slice(0, 1);
}

/** Returns the panel that announces a fix. It defines the terms in its label, except those that the story has used. */
export function fixPanel({ story, terms = [] }: Lesson, { label, code }: Setting): Panel {
  const known = termsIn(story, terms);
  const introduced = termsIn(label, terms).filter((t) => !known.includes(t));
  return { role: "The fix", title: label, body: [code && <code>{code}</code>, definitionsOf(introduced)] };
}

/** Returns the panels that name and define the concept of a lesson. */
export function conceptPanels(lesson: Lesson): Panel[] {
  const role = "The concept";
  if (lesson.concept && !lesson.terms) return [{ role, title: lesson.concept, body: null }];
  return termPanels(centralTerms(lesson), role, lesson.concept);
}

/** Returns the panels with the other terms. They end the lesson, where they cannot give an answer away. */
export function glossaryPanels(lesson: Lesson): Panel[] {
  const central = centralTerms(lesson);
  const others = lesson.terms?.filter((t) => !central.includes(t)) ?? [];
  return termPanels(others, "More terms");
}
