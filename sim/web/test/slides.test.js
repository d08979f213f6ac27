// Presents lessons with nothing but Page Down, and checks what the class sees. It takes a sample, or with MODES=all every lesson.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { collisions } from "./collisions.js";
import { button, field, idle, linkTo, onMap, sees, settled, visit } from "./harness.js";

const sample = ["near-and-far", "the-auction", "the-like-button", "enough-replicas", "new-then-old"];
const lessons = JSON.parse(await readFile(join(process.env.SITE, "lessons.json")))
  .filter((l) => l.kind === "lesson")
  .filter((l) => process.env.MODES === "all" || sample.includes(l.id));

/** Describes the slide on the screen. It runs in the page. */
function describe() {
  const textOf = (selector) => document.querySelector(selector)?.innerText.replace(/\s+/g, " ").trim();
  return {
    address: location.hash.replace(/[?&]slide=.*/, ""),
    text: textOf("body"),
    caption: textOf(".started .caption .layers"),
    panel: document.querySelector(".panel")?.ariaLabel,
    scrolls: [...document.querySelectorAll("html, .whole, .panel-text")].some((e) => e.scrollHeight > e.clientHeight + 1),
  };
}

const ready = (page) => page.locator("[aria-busy=true]").first().waitFor({ state: "detached" });

/** Returns all slides of a lesson. A step of a run has the pixels of its picture. */
async function present(t, id) {
  const page = await visit(t, `?present#${id}`, { viewport: { width: 1280, height: 720 } });
  await page.addStyleTag({ content: ".time-plot .now { display: none; }" }); // a cursor that moves is no news
  const slides = [];
  // At the end of the course, the address stays the same.
  for (let address; page.url().includes(`#${id}`) && page.url() !== address; await ready(page)) {
    assert(slides.length < 100, `${id} does not end`);
    await idle(page);
    await ready(page);
    await settled(page.locator("main"));
    const slide = await page.evaluate(describe);
    slide.name = `${id}-${String(slides.length).padStart(2, "0")}`;
    slide.collisions = await page.locator(".scene").evaluate(collisions);
    if (slide.caption !== undefined && !slide.panel) slide.picture = await page.locator(".view").screenshot();
    if (process.env.SHOTS) await page.screenshot({ path: join(process.env.SHOTS, `${slide.name}.png`) });
    slides.push(slide);
    address = page.url();
    await page.keyboard.press("PageDown");
    await page.evaluate(() => new Promise(requestAnimationFrame));
  }
  return slides;
}

function faultsOf(slide, previous) {
  const faults = [...slide.collisions];
  if (slide.scrolls) faults.push("does not fit the screen");
  if (slide.picture && !slide.caption) faults.push("has no caption");
  if (slide.picture && previous?.picture && slide.address === previous.address) {
    if (slide.picture.equals(previous.picture)) faults.push(`leaves the picture unchanged, and says: ${slide.caption}`);
    if (slide.caption === previous.caption) faults.push(`repeats the caption: ${slide.caption}`);
  }
  return faults.map((fault) => `${slide.name} ${fault}`);
}

for (const lesson of lessons) {
  test(`the slides teach by themselves: ${lesson.id}`, async (t) => {
    const slides = await present(t, lesson.id);
    const faults = slides.flatMap((slide, i) => faultsOf(slide, slides[i - 1]));
    assert.deepEqual(faults, []);

    function firstWith(text) {
      const i = slides.findIndex((slide) => slide.text.includes(text.split("\n")[0]));
      assert(i >= 0, `the class never sees "${text}"`);
      return i;
    }
    const [plain, fix] = lesson.settings;
    const concept = slides.findIndex((slide) => slide.panel === "The concept" && slide.text.includes(lesson.concept));
    const fixed = firstWith(fix.explanation);
    const parts = [
      firstWith(lesson.question.text),
      firstWith(plain.explanation),
      ...(lesson.id === "near-and-far" ? [firstWith("Tokyo. All replicas now agree.")] : []),
      ...(lesson.concept.includes("CRDT") ? [fixed, concept] : [concept, fixed]),
      firstWith(lesson.cost.text),
      firstWith(lesson.check.text),
      firstWith(lesson.check.explanation),
      ...(lesson.try ? [firstWith(lesson.try.commands[0])] : []),
    ];
    const sorted = parts.toSorted((a, b) => a - b);
    assert.deepEqual(parts, sorted, "the parts are out of order");
    for (const text of [lesson.concept, ...lesson.terms.map((term) => term.definition)]) {
      assert(firstWith(text) >= firstWith(plain.explanation), `"${text}" comes before the answer`);
    }
  });
}

/** Presses a key until a text appears. */
async function pressUntil(page, key, text) {
  for (let clicks = 0; ; clicks++) {
    await idle(page);
    await settled(page.locator("main"));
    if (await page.getByText(text).filter({ visible: true }).count()) return;
    assert(clicks < 30, `${key} does not lead to ${text}`);
    await page.keyboard.press(key);
  }
}

test("the slides lead back from a changed scene, and from a run to its question", async (t) => {
  const crash = { do: "proc.crash", at: 14000, node: 1, for: 3000 };
  const page = await visit(t, `?present${linkTo("the-auction", "4s", [crash])}`);
  await sees(page, "Due in Tokyo");
  await pressUntil(page, "PageDown", "How often does Ken see an old bid?");
  await pressUntil(page, "PageDown", "Tokyo gets “$11”");
  await pressUntil(page, "PageUp", "How often does Ken see an old bid?");
});

test("a click plays the run up to the next stop, and a second click skips there", async (t) => {
  const page = await visit(t, "?present#near-and-far");
  const position = async () => Number(await field(page, "Time").inputValue());
  const isPlaying = async () => (await button(page, "Pause").count()) > 0;
  await pressUntil(page, "PageDown", "Which page does Ken see?");
  await page.keyboard.press("PageDown");
  const from = await position();
  await page.keyboard.press("PageDown");
  assert(!(await isPlaying()), "the run plays despite reduced motion");
  const stop = await position();

  await page.emulateMedia({ reducedMotion: "no-preference" });
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt("2000-01-01");
  const endings = { waiting: () => page.clock.runFor(10_000), "a second click": () => page.keyboard.press("PageDown") };
  for (const [name, end] of Object.entries(endings)) {
    await page.keyboard.press("PageUp");
    await page.keyboard.press("PageDown");
    await page.clock.runFor(300);
    const between = await position();
    assert(from < between && between < stop, `the cursor is at ${between}, want it between ${from} and ${stop}`);
    assert(await isPlaying());
    await end();
    assert.equal(await position(), stop, `${name} does not lead to the stop`);
    assert(!(await isPlaying()), `the run still plays after ${name}`);
  }
});

test("the map shows acknowledgements only if a writer waits for them", async (t) => {
  for (const [setting, isShown] of Object.entries({ all: true, eventual: false })) {
    const page = await visit(t, `?present#near-and-far?setting=${setting}`);
    await idle(page);
    await page.evaluate(() => {
      window.drawn = [];
      CanvasRenderingContext2D.prototype.fillText = (text) => window.drawn.push(text);
    });
    await page.keyboard.press("Home");
    await pressUntil(page, "PageDown", "All replicas now agree.");
    assert.equal(await page.evaluate(() => window.drawn.includes("got it")), isShown, setting);
  }
});

test("the map marks the two quorums, and the diagram draws each response with its node's value", async (t) => {
  const page = await visit(t, "#enough-replicas?setting=w3-r3");
  await idle(page);
  await sees(page, "gets “new”");
  const marks = (city) => onMap(page, city).locator(".vote b").allTextContents();
  const cities = ["Virginia", "Frankfurt", "Oregon", "Seoul", "Tokyo"];
  assert.deepEqual(await Promise.all(cities.map(marks)), [["W"], ["W"], ["W", "R"], ["R"], ["R"]]);
  assert.match(await onMap(page, "Oregon").ariaSnapshot(), /write quorum of Ann.*read quorum of Ken/s);

  const counted = await page
    .locator(".spacetime [role=application] g.response:not([opacity]) path")
    .evaluateAll((paths) => [...new Set(paths.map((p) => `${p.getAttribute("d")} ${p.getAttribute("stroke")}`))]);
  const colours = counted.map((path) => path.slice(path.lastIndexOf("z")));
  const counts = [...new Set(colours)].map((colour) => colours.filter((c) => c === colour).length);
  // There are three confirmations, two old values and a new one.
  assert.deepEqual(counts.sort(), [1, 2, 3]);
});

test("the slide of a fix defines only the terms that the fix introduces", async (t) => {
  const defined = { "near-and-far?setting=all": [], "the-reload?setting=bookmark": ["Bookmark:"] };
  for (const [address, terms] of Object.entries(defined)) {
    const page = await visit(t, `?present#${address}`);
    await pressUntil(page, "Home", /^The fix$/);
    assert.deepEqual(await page.locator(".panel b").allTextContents(), terms);
  }
});

test("the slides compare all settings after a link to the last one", async (t) => {
  const page = await visit(t, "?present#the-auction?setting=60s");
  await pressUntil(page, "PageDown", "A short bound costs messages");
  await sees(page.locator(".panel"), "4 seconds");
});
