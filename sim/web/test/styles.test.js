// The style sheets of all screens end up in one file, so a rule of one screen also applies to the
// others. This test finds a rule that another screen can match, because that screen has chosen the
// same names.

import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";

const src = join(import.meta.dirname, "../src");

/**
 * What all screens may use. The report is a page of its own, and every other directory belongs to
 * the course.
 */
const shared = [".", "chart", "diagram", "map"];
const screenOf = (file) => {
  const directory = file.includes("/") ? file.split("/")[0] : ".";
  if (shared.includes(directory)) return "shared";
  return ["live", "experiments", "report"].includes(directory) ? directory : "course";
};

/**
 * Returns the selectors of a list, with each alternative of an :is() as one of its own, and without
 * negations.
 */
function alternatives(list) {
  const [group, name, inner] = list.match(/:([\w-]+)\(([^()]*)\)/) ?? [];
  if (!group) return list.split(",").map((selector) => selector.trim());
  const choices = ["is", "where", "has"].includes(name) ? inner.split(",") : [""];
  return [...new Set(choices.flatMap((choice) => alternatives(list.replace(group, choice.trim()))))];
}

function selectorsOf(css) {
  const plain = css.replace(/\/\*.*?\*\//gs, "").replace(/\[[^\]]*\]/g, "");
  const lists = [...plain.matchAll(/([^{};]+)\{/g)].map(([, list]) => list.trim());
  return lists.filter((list) => !list.startsWith("@")).flatMap(alternatives);
}

const namesIn = (selector) => selector.match(/[.#][a-z][\w-]*/gi) ?? [];

/** Returns the classes in the strings of each attribute `class`, and the constant ids. */
function namesInMarkup(tsx) {
  const attributes = tsx.match(/\bclass=("[^"]*"|\{(?:[^{}]|\{[^{}]*\})*\})/g) ?? [];
  const strings = attributes.flatMap((a) => [...(a.match(/"[^"]*"/g) ?? []), ...(a.replace(/\$\{[^}]*\}/g, " ").match(/`[^`]*`/g) ?? [])]);
  const classes = strings.flatMap((text) => text.match(/[a-z][\w-]*/gi) ?? []).map((name) => `.${name}`);
  return [...classes, ...[...tsx.matchAll(/\bid="([\w-]+)"/g)].map(([, id]) => `#${id}`)];
}

/** `files` has the text of each source file by its path. */
function clashes(files) {
  const names = { shared: new Set(), course: new Set(), live: new Set(), experiments: new Set() };
  const ofPage = Object.entries(files).filter(([file]) => screenOf(file) in names);
  for (const [file, text] of ofPage) {
    const found = file.endsWith(".css") ? selectorsOf(text).flatMap(namesIn) : namesInMarkup(text);
    for (const name of found) names[screenOf(file)].add(name);
  }
  function matches(screen, needed) {
    const unshared = needed.filter((name) => !names.shared.has(name));
    return unshared.length > 0 && unshared.every((name) => names[screen].has(name));
  }
  const sheets = ofPage.filter(([file]) => file.endsWith(".css") && screenOf(file) !== "shared");
  return sheets.flatMap(([file, css]) => {
    const others = Object.keys(names).filter((screen) => screen !== "shared" && screen !== screenOf(file));
    return selectorsOf(css).flatMap((selector) =>
      others.filter((screen) => matches(screen, namesIn(selector))).map((screen) => `${selector} in ${file} also matches in ${screen}`),
    );
  });
}

test("no rule of one screen matches in another", () => {
  const files = globSync("**/*.{css,tsx}", { cwd: src }).map((file) => [file, readFileSync(join(src, file), "utf8")]);
  assert.deepEqual(clashes(Object.fromEntries(files)), []);
});

test("a shared name is found, unless the rule also needs a name that only its own screen has", () => {
  const files = {
    "learn/a.css": ".whole:not(.x), .scene .part { top: 0 } @media (width < 1rem) { :is(.scene, .part) > p { top: 0 } }",
    "live/A.tsx": '<p class="whole full"><b class={on ? "part" : ""} /></p>',
  };
  assert.deepEqual(clashes(files), [".whole in learn/a.css also matches in live", ".part > p in learn/a.css also matches in live"]);
});
