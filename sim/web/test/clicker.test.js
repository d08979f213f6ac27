// Presents the whole course with Page Down, and returns with Page Up. Without MODES=all, it begins near the end.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { button, digest, sees, settled, visit } from "./harness.js";

const lessons = JSON.parse(await readFile(join(process.env.SITE, "lessons.json")));
const presented = process.env.MODES === "all" ? lessons : lessons.slice(-4);
const projector = { viewport: { width: 1280, height: 720 } };

/** Returns what the class sees. It runs in the page. */
function describe() {
  const main = document.querySelector("main");
  document.querySelector("#status").style.display = "none"; // it is only spoken
  return {
    page: location.hash.slice(1).split("?")[0],
    text: main.innerText.replace(/\s+/g, " ").trim(),
    time: main.querySelector("input[aria-label=Time]")?.ariaValueText,
    scrolled: Math.round(scrollY),
  };
}

/** Presses a key, if one is given, and returns the slide once it is complete. */
async function slideAfter(page, key) {
  if (key) await page.keyboard.press(key);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await page.waitForFunction(() => document.querySelector("h1") && !document.querySelector("[aria-busy=true], .loading"));
  await settled(page.locator("main"));
  return page.evaluate(describe);
}

/** Presses Page Down until nothing changes or `isLast` holds, and returns all slides. */
async function present(page, isLast = () => false) {
  const slides = [await slideAfter(page)];
  while (!isLast(slides.at(-1))) {
    const slide = await slideAfter(page, "PageDown");
    if (JSON.stringify(slide) === JSON.stringify(slides.at(-1))) break;
    slides.push(slide);
    assert(slides.length < 2000, "the course does not end");
  }
  return slides;
}

test("Page Down leads through the whole course, and Page Up shows the same slides, also after a reload", async (t) => {
  const page = await visit(t, `?present#${presented[0].id}`, projector);
  const slides = await present(page);
  const pages = [...new Set(slides.map((s) => s.page))];
  const others = [...(presented === lessons ? ["models"] : []), "history", "glossary", "beyond"]; // the models come earlier
  assert.deepEqual(pages.toSorted(), [...presented.map((l) => l.id), ...others].toSorted());
  t.diagnostic(pages.map((id) => `${id} ${slides.filter((s) => s.page === id).length}`).join(", "));

  await page.emulateMedia({ reducedMotion: "no-preference" }); // a run that starts would now be seen to play
  const reloadEvery = 37; // slides
  for (const [i, want] of [...slides.entries()].slice(0, -1).toReversed()) {
    if (i % reloadEvery === 0) {
      await page.reload();
      await slideAfter(page);
    }
    const got = await slideAfter(page, "PageUp");
    assert.equal(await button(page, "Pause").count(), 0, `Page Up has started a run in ${want.page}`);
    assert.deepEqual(got, want, `slide ${i + 1} differs`);
  }
  if (presented === lessons) assert.equal((await slideAfter(page, "PageUp")).page, "lessons");
});

test("the class can change its guess, and keeps it when the presenter goes back", async (t) => {
  const page = await visit(t, "?present#near-and-far", projector);
  const question = (await present(page, (slide) => slide.text.includes("Which page does Ken see?"))).at(-1);
  await slideAfter(page, "1");
  await sees(page, "Not this time.");
  for (let clicks = 0; (await slideAfter(page, "PageUp")).text !== question.text; clicks++) assert(clicks < 20);
  await slideAfter(page, "2");
  await sees(page, "You were right.");

  const [last, fix] = (await present(page, (slide) => slide.text.includes("THE FIX"))).slice(-2);
  assert.match(last.text, /You were right/);
  assert.deepEqual(await slideAfter(page, "PageUp"), last);
  assert.deepEqual(await slideAfter(page, "PageDown"), fix);
});

test("with all the text in view, Page Up also undoes a scroll", async (t) => {
  const page = await visit(t, "?present#two-clocks?check=1", { viewport: { width: 1024, height: 500 } });
  await slideAfter(page);
  await slideAfter(page, "t");
  const scrolled = () => page.locator(".column").first().evaluate((e) => e.scrollTop);
  await slideAfter(page, "1");
  await slideAfter(page, "End");
  await page.locator(".column").first().evaluate((e) => e.scrollTo(0, 0));
  await slideAfter(page, "PageDown");
  assert((await scrolled()) > 0, "Page Down skips the explanation");
  await slideAfter(page, "PageUp");
  assert.equal(await scrolled(), 0);
});

test("clicks wait for a run that is still loading, and a click repeats a failed download", async (t) => {
  const page = await visit(t, "", { ...projector, expected: /ERR_FAILED/, serviceWorkers: "block" });
  let hold;
  await page.route("**/engine.wasm.gz", (route) => hold(route));
  const download = () => new Promise((resolve) => (hold = resolve));
  const [first] = await Promise.all([download(), page.goto(new URL("?present#the-reload?slide=7", page.url()).href)]);
  await page.locator("h1").waitFor();
  await first.abort();
  await sees(page, /Check your connection/);

  const [second] = await Promise.all([download(), page.keyboard.press("PageDown")]);
  for (const key of ["PageUp", "PageUp", "PageDown"]) await page.keyboard.press(key);
  await second.continue();
  await page.waitForURL(/#the-reload\?slide=6$/);
});

test("Page Up returns to the presenter's own run in the sandbox", async (t) => {
  const page = await visit(t, "?present#sandbox", projector);
  await button(page, "Inject").click();
  await slideAfter(page);
  await slideAfter(page, "End");
  const own = await digest(page);
  assert.equal((await slideAfter(page, "PageDown")).page, "break-it");
  await slideAfter(page, "PageUp");
  assert.equal(await digest(page), own);
});

/** Opens the last setting of a lesson by a link, and goes to the slide with its cost. The simulator then answers no call by itself. */
async function costWithHeldRuns(t, id) {
  const { settings } = lessons.find((l) => l.id === id);
  const page = await visit(t, `?present#${id}?setting=${settings.at(-1).id}&slide=1`, projector);
  const slides = await present(page, (slide) => slide.text.includes("THE COST"));
  await slideAfter(page, "PageUp");
  await page.evaluate(() => {
    const send = Worker.prototype.postMessage;
    window.calls = [];
    Worker.prototype.postMessage = function (job, [port]) {
      const run = () => send.call(this, job, [port]);
      window.calls.push({ setting: job.call.request.setting, run, fail: (error) => port.postMessage({ error }) });
    };
  });
  await page.keyboard.press("PageDown");
  await page.waitForFunction(() => window.calls.length > 0);
  return { page, settings, slides };
}

test("a comparison says that it is incomplete, and its runs do not hold up the next slides", async (t) => {
  const { page, settings, slides } = await costWithHeldRuns(t, "two-clocks");
  await sees(page, "Running the other settings");
  for (let clicks = 1; clicks < slides.length; clicks++) await slideAfter(page, "PageUp");
  await page.evaluate(() => window.calls[0].run());
  await page.keyboard.press("PageUp");
  await page.waitForFunction(() => window.calls.length > 1);
  assert.equal(await page.evaluate(() => window.calls[1].setting), settings.at(-2).id);
});

for (const [kind, id] of Object.entries({ "a slider's settings": "two-clocks", "a fix": "the-reload" })) {
  test(`the cost of ${kind} shows the error of a run that it needs`, async (t) => {
    const { page } = await costWithHeldRuns(t, id);
    await page.evaluate(() => window.calls.forEach((call) => call.fail("The simulator has crashed.")));
    await sees(page.locator(".panel"), "The simulator has crashed.");
  });
}

test("both keys lead from an experiment back to the slide where it began, also after a reload", async (t) => {
  const page = await visit(t, "?present#near-and-far?slide=8", projector);
  await slideAfter(page);
  const { time } = await slideAfter(page, "d");
  for (const key of ["PageDown", "PageUp"]) {
    await page.locator(".spacetime [role=application]").focus();
    for (let presses = 0; !(await button(page, "Drop it").count()); presses++) {
      assert(presses < 20, "no message can be dropped");
      await slideAfter(page, "ArrowRight");
    }
    await button(page, "Drop it").click();
    await page.waitForURL(/actions=/);
    await slideAfter(page);
    if (key === "PageUp") {
      await page.reload();
      await slideAfter(page);
    }
    for (let clicks = 0; page.url().includes("actions="); clicks++) {
      assert(clicks < 20, `${key} does not end the experiment`);
      await slideAfter(page, key);
    }
    assert.match(page.url(), /#near-and-far\?.*slide=8$/, key);
    assert.equal((await slideAfter(page)).time, time, key);
    assert(!(await page.getByLabel("All messages").isChecked()), key);
  }
});
