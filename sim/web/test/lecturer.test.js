// Tests what a lecturer does: edit a lesson under `serve`, present it, publish it, and embed it.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readdir, readFile, utimes, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import test from "node:test";
import {
  button,
  cleanUp,
  directory,
  field,
  hearsay,
  idle,
  look,
  onMap,
  open,
  phone,
  press,
  repeatInTerminal,
  root,
  sees,
  start,
  visit,
} from "./harness.js";

/** Serves the starting file, followed by the given built-in lessons. */
async function serve(t, ...lessons) {
  const file = join(await directory(t), "mine.yaml");
  await hearsay("sim", "lesson", "init", file);
  return { file, ...(await start(t, "sim", "lesson", "serve", file, ...lessons, "--listen", "127.0.0.1:0")) };
}

test("serve follows the edits of a file, and shows its mistakes", async (t) => {
  const { url, file } = await serve(t);
  const text = await readFile(file, "utf8");
  const page = await open(t, url);
  await onMap(page, "Oslo").waitFor();
  await press(page, "Room A");
  await sees(page, "You were right.");
  await look(page, "own-lesson");
  await page.getByText("Share this run").click();
  await repeatInTerminal(page, root);

  await writeFile(file, text.replace("answer: 1", "answer: 0"));
  const line = text.slice(0, text.indexOf("answer: 1")).split("\n").length;
  await sees(page.getByRole("alert"), `mine.yaml:${line}`);
  await sees(page.getByRole("alert"), 'the run ends with "B"');
  await look(page, "mistakes");

  await writeFile(file, text.replace("The exam room", "My own title"));
  await sees(page.getByRole("heading"), "My own title");

  const engine = await fetch(`${url}/engine.wasm.gz`, { method: "HEAD" });
  const again = await fetch(`${url}/engine.wasm.gz`, { headers: { "If-None-Match": engine.headers.get("ETag") } });
  assert.equal(again.status, 304);
});

test("a lesson does not link to a sandbox that the site lacks", async (t) => {
  const { url } = await serve(t, "the-broken-cable");
  const page = await open(t, `${url}/#the-broken-cable?setting=max-staleness`);
  await sees(page, "The cost.");
  assert.equal(await page.getByRole("link", { name: "sandbox" }).count(), 0);
});

test("a clicker alone leads through a lesson, and back", async (t) => {
  const { url } = await serve(t, "two-clocks");
  const page = await open(t, `${url}/#the-exam-room`, { viewport: { width: 1366, height: 768 } });
  const size = () =>
    page
      .locator(".story")
      .first()
      .evaluate((e) => e.currentCSSZoom * parseFloat(getComputedStyle(e).fontSize));
  const ordinary = await size();
  await idle(page);
  await press(page, "Present");
  await button(page, "Leave").waitFor();
  assert((await size()) > 1.25 * ordinary, "the type is not larger");
  /** Presses a key until a text appears, and returns how often. */
  async function click(key, text) {
    for (let clicks = 0; ; clicks++) {
      await page.evaluate(() => new Promise(requestAnimationFrame));
      await idle(page);
      if (await page.getByText(text).first().isVisible()) return clicks;
      assert(clicks < 100, `${key} does not lead to ${text}`);
      await page.keyboard.press(key);
    }
  }
  await idle(page);
  const sentences = page.locator(".story span, .choices legend, .caption, .conclusion span, .diagram").filter({ visible: true });
  assert.equal(await sentences.count(), 1, "a slide has one sentence, and no diagram");
  await look(page, "present-story");
  assert((await click("PageDown", "Which room does Noah see?")) > 1, "the story was not told sentence by sentence");
  await look(page, "present-question");
  assert((await click("PageDown", /^Fix it/)) > 2, "the run was not shown step by step");
  assert.equal(await sentences.count(), 1);
  await sees(page.locator(".choices .right"), "Room A");
  await look(page, "present-answer");
  await click("PageDown", "A read that misses a write");
  await sees(page.locator(".panel h2"), "Stale reads");
  await look(page, "present-concept");
  await page.keyboard.press("PageUp");
  await page.locator(".panel").waitFor({ state: "detached" });
  await page.keyboard.press("t");
  await sees(page, "The call was faster");
  await page.keyboard.press("d");
  await page.locator(".diagram").waitFor();
  await look(page, "present-text");
  const { y, height } = await page.locator(".scene").boundingBox();
  assert(y >= 0 && y + height <= 768, "the stage does not fit the projector");
  assert((await click("PageDown", "Mia calls later")) > 2, "the fix was not shown step by step");
  await click("PageUp", "Take a guess.");
  await page.keyboard.press("2");
  await sees(page, "Not this time.");

  await page.keyboard.press("b");
  await page.locator(".blank").waitFor();
  await page.keyboard.press("PageDown");
  await page.locator(".blank").waitFor({ state: "detached" });
  await sees(page, "Not this time.");

  await page.keyboard.press("?");
  await sees(page.getByRole("dialog"), "Page Down");
  await look(page, "present-keys");
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "hidden" });

  await click("PageDown", "Which day wins?");
  await click("PageDown", "func (c *HLC) Now");
  await look(page, "present-mechanism");
  await page.keyboard.press("q");
  await button(page, "Present").waitFor();
  await sees(page.getByRole("heading"), "Two clocks");
});

test("a clicker leads through lessons without a fix, a cost or a last question", async (t) => {
  const dir = await directory(t);
  const text = await readFile(join(root, "sim/lesson/template.yaml"), "utf8");
  const [fix, cost, check] = ["    - id: all", "  cost:", "  check:"].map((part) => text.indexOf(part));
  const lessons = {
    bare: text.slice(0, fix),
    free: text.slice(0, cost),
    slider: `${text.slice(0, cost)}  slider: Patience`,
    unfixed: text.slice(0, fix) + text.slice(check),
  };
  const fileOf = (name) => join(dir, `${name}.yaml`);
  for (const [name, yaml] of Object.entries(lessons)) await writeFile(fileOf(name), yaml.replace(/the.exam.room/gi, name));
  const { url } = await start(t, "sim", "lesson", "serve", ...Object.keys(lessons).map(fileOf), "--listen", "127.0.0.1:0");
  const page = await open(t, `${url}/?present#bare`);
  for (const offer of ["Next: free", "Fix it", "Next: slider", "Try other settings", "Next: unfixed", "One last question", "Next: "]) {
    for (let clicks = 0; ; clicks++) {
      await page.evaluate(() => new Promise(requestAnimationFrame));
      await idle(page);
      if (await page.locator(".conclusion .primary", { hasText: offer }).isVisible()) break;
      assert(clicks < 50, `the clicker does not lead to ${offer}`);
      await page.keyboard.press("PageDown");
    }
    await page.locator(".caption.decisive").waitFor();
    assert.equal(await page.getByText("The cost.").count(), 0);
  }
});

test("a published lesson can be embedded, and repeated by a student", async (t) => {
  const dir = await directory(t);
  await hearsay("sim", "lesson", "init", join(dir, "mine.yaml"));
  await hearsay("sim", "lesson", "build", join(dir, "mine.yaml"), "sandbox", "--out", join(dir, "site"));
  const types = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css" };
  const server = createServer(async (request, response) => {
    const name = request.url.split("?")[0].replace(/\/$/, "/index.html");
    response.writeHead(200, { "Content-Type": types[extname(name)] ?? "application/octet-stream" }).end(await readFile(join(dir, name)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanUp(t, () => server.close().closeAllConnections());
  const { port } = server.address();

  const page = await open(t, `http://127.0.0.1:${port}/site/#the-exam-room?setting=all`);
  await page.getByText("Share this run").click();
  const download = page.waitForEvent("download");
  await page.getByRole("link", { name: "the-exam-room.yaml" }).click();
  const home = await directory(t);
  await (await download).saveAs(join(home, (await download).suggestedFilename()));
  await repeatInTerminal(page, home);

  // The notes are on another origin. Their iframe begins in view and ends far below it.
  const snippet = await field(page, "HTML to embed").locator("code").textContent();
  await writeFile(
    join(dir, "notes.html"),
    `<!doctype html><html lang="en"><title>Notes</title><link rel="icon" href="data:,">
    <meta name="viewport" content="width=device-width"><main><h1 style="height: 600px">Notes</h1>${snippet}</main>`,
  );
  for (const [name, options] of Object.entries({ wide: {}, phone })) {
    const notes = await open(t, "about:blank", options);
    // Playwright's own queries count as a use of the frame, so the page reports by itself when the run is over.
    await notes.addInitScript(() => {
      const observer = new MutationObserver(() => {
        if (document.querySelector(".conclusion")) setTimeout(console.log, 0, "played");
      });
      observer.observe(document, { childList: true, subtree: true });
    });
    const played = notes.waitForEvent("console", (m) => m.text() === "played");
    await notes.goto(`http://localhost:${port}/notes.html`);
    await played;
    const frame = notes.frameLocator("iframe");
    await sees(frame, "Mia calls later");
    assert.equal(await notes.evaluate(() => scrollY), 0, "the frame has scrolled the notes");
    assert.equal(await notes.evaluate(() => document.activeElement.tagName), "BODY", "the frame has taken the focus");
    assert.equal(await frame.getByRole("navigation").count(), 0);
    await press(frame, "One last question");
    await press(frame, "Room A");
    await sees(frame, "You were right.");
    assert.deepEqual(await frame.getByRole("link").allTextContents(), ["Open in a full page"]);
    assert.equal(await frame.locator("html").evaluate((e) => e.scrollHeight - e.clientHeight), 0, "the lesson is higher than its frame");
    await look(notes, `embed-${name}`);
  }
});

test("a course that is published again reaches a student who has visited it", async (t) => {
  const site = await directory(t);
  const publish = (...lessons) => hearsay("sim", "lesson", "build", ...lessons, "--out", site, "--overwrite");
  await publish("near-and-far", "the-reload");
  const longAgo = new Date(2020, 0);
  for (const name of await readdir(site)) await utimes(join(site, name), longAgo, longAgo);
  const page = await visit(t, "#near-and-far", { site });
  await idle(page);
  await page.evaluate(() => navigator.serviceWorker.ready);

  await publish("near-and-far", "the-reload", "lunch-plans");
  const link = new URL("#lunch-plans", page.url()).href;
  await page.goto("about:blank");
  await page.goto(link);
  await page.getByRole("heading", { name: "Lunch plans" }).waitFor();
});
