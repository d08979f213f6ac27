// Checks that lessons are legible and fit the screen, at their questions and at their decisive moments.
// Each screen gets a sample of the built-in and the generated lessons. With MODES=all it gets all of them.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { runnerImport } from "vite";
import { collisions } from "./collisions.js";
import { generated } from "./generate.js";
import { directory, field, legible, onMap, open, phone, press, sees, settled, start, visit } from "./harness.js";

const builtIn = JSON.parse(await readFile(join(process.env.SITE, "lessons.json"))).filter((l) => l.kind === "lesson");

const screens = [
  { name: "desktop", query: "", options: { viewport: { width: 1366, height: 820 } } },
  { name: "projector", query: "?present", options: { viewport: { width: 1280, height: 720 } } },
  { name: "old-projector", query: "?present", keys: ["t", "d"], options: { viewport: { width: 1024, height: 768 } } },
  { name: "embed", query: "?embed", options: { viewport: { width: 860, height: 720 } } },
  { name: "phone", query: "", options: phone },
];

const keysOf = ({ script }) => new Set(script.steps.filter((s) => s.do === "put").map((s) => s.key));
const largest = generated.filter((l) => l.topology.regions.length >= 5 && keysOf(l).size === 3).map((l) => l.name);

/** Returns one item in `every`. Each `turn` begins at another item, so that the screens get different lessons. */
const sample = (items, every, turn) => items.filter((_, i) => process.env.MODES === "all" || (i + turn + 1) % every === 0);

/** Serves generated lessons, followed by the given built-in ones. */
async function serve(t, lessons, ...names) {
  const dir = await directory(t);
  const files = lessons.map((l) => join(dir, `${l.name}.yaml`));
  await Promise.all(files.map((file, i) => writeFile(file, JSON.stringify(lessons[i], null, 2))));
  return (await start(t, "sim", "lesson", "serve", ...files, ...names, "--listen", "127.0.0.1:0")).url;
}

/** Goes to a run without loading the engine again, and checks it before the guess and where its playback stops. */
async function check(page, screen, hash) {
  const name = `${screen.name}-${hash.replace(/\W+/g, "-")}`;
  const previous = await page.locator("h1").elementHandle();
  await page.evaluate((hash) => (location.hash = hash), hash);
  await previous.waitForElementState("hidden");
  await page.locator("[aria-busy=false] .timebar").waitFor({ state: "attached" });
  if (await page.locator(".timebar.waiting").count()) {
    await legible(page, `${name}-question`);
    await page.locator(".choices button").first().dispatchEvent("click"); // on a slide, the story comes first
  }
  await page.locator(".caption.decisive").waitFor();
  await legible(page, name);
  // On a phone, and with the most places and keys, the reader may have to scroll to the diagram.
  const mayScroll = screen.options === phone || largest.includes(hash);
  assert.equal(await page.locator(".diagram-scroller").evaluate((e) => e.scrollLeft), 0, `${name} hides the start of its diagram`);
  const { y, height } = await page.locator(mayScroll ? ".caption" : ".scene-parts").boundingBox();
  assert(y >= 0 && y + height <= page.viewportSize().height + 1, `${name} is not within the window`);
  assert(mayScroll || (await page.locator(".whole").evaluate((e) => e.scrollHeight <= e.clientHeight)), `${name} scrolls`);
}

for (const [turn, screen] of screens.entries()) {
  test(`lessons are legible: ${screen.name}`, async (t) => {
    const someGenerated = sample(generated, 22, 4 * turn);
    const someBuiltIn = sample(builtIn, 10, 2 * turn);
    const url = await serve(t, someGenerated, ...someBuiltIn.map((l) => l.id));
    const page = await open(t, `${url}/${screen.query}`, screen.options);
    await page.locator("h1").waitFor();
    for (const key of screen.keys ?? []) await page.keyboard.press(key);
    const runsOf = (l) => [
      ...[l.opening, ...l.settings].filter(Boolean).map((s) => `${l.id}?setting=${s.id}`),
      ...(l.check ? [`${l.id}?check=1`] : []),
    ];
    const hashes = [...someGenerated.map((l) => l.name), ...someBuiltIn.flatMap(runsOf)];
    for (const hash of hashes) await t.test(hash, () => check(page, screen, hash));
  });
}

test("a map with four nodes in each of five places is legible", async (t) => {
  const lesson = structuredClone(generated.find((l) => l.name === "world-5-places-1-keys"));
  for (const region of lesson.topology.regions) region.nodes = 4;
  lesson.script.steps.at(-1).at = "30ms"; // before any relay has the write
  delete lesson.lesson.show;
  const page = await open(t, await serve(t, [lesson]));
  await press(page, "cats");
  await page.locator(".caption.decisive").waitFor();
  assert.equal(await page.getByRole("button", { name: /^Why does/ }).count(), 20);
  await legible(page, "twenty-nodes");
});

test("the check finds each kind of fault", async (t) => {
  const page = await visit(t, "#near-and-far?setting=all");
  await page.locator(".caption.decisive").waitFor();
  await legible(page, "intact");
  for (const [selector, style, want] of [
    [".map li", "left: 9px !important; top: 9px !important", /the card of \w+ overlaps the card of/],
    [".map li", "left: -30px !important", /the card of \w+ is cut off/],
    [".map .value", "min-width: 0; width: 1em; white-space: nowrap !important", /"new" is cut off/],
    [".person b", "position: relative; left: -3em", /"Ann" sticks out/],
    [".caption .layers", "margin-left: -5em", /ms" overlaps "/],
    [".diagram-names text", "font-size: 20px", /"Virginia" is cut off/],
    [".diagram .tick", "letter-spacing: 4em", /ms" overlaps "\d+ ms"/],
  ]) {
    const sheet = await page.addStyleTag({ content: `.scene ${selector} { ${style} }` });
    assert.match((await page.locator(".scene").evaluate(collisions)).join("\n"), want);
    await sheet.evaluate((e) => e.remove());
    await settled(page.locator(".scene"));
  }
});

test("cards never overlap, whatever their number and size", async () => {
  const { arrange } = (await runnerImport(join(import.meta.dirname, "../src/map/layout.ts"))).module;
  const apart = (a, b) => a.x + a.width <= b.x || b.x + b.width <= a.x || a.y + a.height <= b.y || b.y + b.height <= a.y;
  for (const count of [1, 2, 6, 10, 11]) {
    for (const width of [240, 1000]) {
      // The primes scatter the sizes, from 80 to 230 pixels wide and from 40 to 240 high.
      const cards = Array.from({ length: count }, (_, i) => ({ width: 230 - ((37 * i) % 150), height: 40 + ((53 * i) % 200) }));
      const { slots, height } = arrange([...cards.keys()].map(String), cards, { width, height: 100 }, []);
      assert.equal(slots.length, count);
      for (const [i, a] of slots.entries()) {
        assert(a.x >= 0 && a.x + a.width <= width, `card ${i} of ${count} is beside the map`);
        assert(a.y >= 0 && a.y + a.height <= height, `card ${i} of ${count} is above or below the map`);
        assert(
          slots.slice(0, i).every((b) => apart(a, b)),
          `card ${i} of ${count} overlaps another`,
        );
      }
    }
  }
});

test("the caption follows the cursor, labels name their keys, and nothing moves", async (t) => {
  const page = await open(t, await serve(t, [generated.find((l) => l.name === "world-3-places-2-keys")]));
  await press(page, "cats");
  await sees(page.locator(".caption.decisive .odd"), /^Maximiliane reads .* “cats”/);
  assert.equal(await page.locator(".caption small").textContent(), await page.locator(".log small").last().textContent());
  await sees(page.locator(".diagram"), "write access-list = “friends only” → ok");
  await sees(page.locator(".diagram"), "list → access-list = “everyone”, album = “cats”");
  async function positions() {
    await settled(page.locator(".scene"));
    return page.locator(".map circle, .caption, .diagram").evaluateAll((all) => all.map((e) => e.getBoundingClientRect().toJSON()));
  }
  const decisive = { positions: await positions(), time: await field(page, "Time").inputValue() };
  for (const line of [/^Alice writes/, /^Maximiliane lists/]) {
    await page.getByRole("log").getByText(line).dispatchEvent("click");
    await sees(page.locator(".caption:not(.decisive)"), line);
    assert.deepEqual(await positions(), decisive.positions);
  }
  await sees(onMap(page, "Ho Chi Minh City"), "found access-list = “everyone”, album = “cats”");
  await press(page, "Play");
  await page.locator(".caption.decisive ~ .timebar [aria-label=Play]").waitFor();
  assert.equal(await field(page, "Time").inputValue(), decisive.time);
});

test("the lanes have labels for up to ten values", async (t) => {
  const labelled = { "world-5-places-2-keys": true, "world-6-places-2-keys": false };
  const url = await serve(
    t,
    generated.filter((l) => l.name in labelled),
  );
  for (const [name, want] of Object.entries(labelled)) {
    const page = await open(t, `${url}/#${name}`);
    await sees(page.locator(".diagram"), "Oslo");
    assert.equal((await page.locator(".diagram").textContent()).includes("album = cats"), want, name);
  }
});

test("a person has a lane next to each node that they use", async (t) => {
  const page = await visit(t, "#the-reload?setting=bookmark");
  await sees(page.locator(".diagram-names"), "Tokyo");
  assert.deepEqual(await page.locator(".diagram-names text").allTextContents(), ["Ann", "Virginia", "Frankfurt", "Ann", "Tokyo", "time"]);
});

test("a projector shows the task of the sandbox, and the choices of the longest question", async (t) => {
  const page = await visit(t, "?present#sandbox", { viewport: { width: 1280, height: 720 } });
  async function isAbove(upper, lower) {
    await page.locator(".scene .timebar").waitFor({ state: "attached" });
    await settled(page.locator("main"));
    const [a, b] = await Promise.all([upper, lower].map((selector) => page.locator(selector).first().boundingBox()));
    assert(a.y + a.height <= b.y, `${upper} ends at ${a.y + a.height}, but ${lower} begins at ${b.y}`);
  }
  await isAbove(".task p", ".presenter");

  const longest = builtIn.toSorted((a, b) => a.check.text.length - b.check.text.length).at(-1);
  await page.setViewportSize({ width: 1024, height: 768 });
  await page.goto(new URL(`#${longest.id}?check=1`, page.url()).href);
  await sees(page, longest.check.text);
  await isAbove(".choices", ".scene");
  await isAbove(".scene", ".presenter");
});
