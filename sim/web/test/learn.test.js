// Tests the static site, served by a plain file server.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import {
  button,
  digest,
  directory,
  field,
  hears,
  idle,
  linkTo,
  look,
  onMap,
  open,
  phone,
  press,
  repeatInTerminal,
  sees,
  select,
  settled,
  translate,
  visit,
} from "./harness.js";

const site = process.env.SITE;
const lessons = JSON.parse(await readFile(join(site, "lessons.json"))).filter((l) => l.kind === "lesson");

const clock = (page) => page.locator(".clock:not(:empty)").textContent();
const log = (page) => page.getByRole("log");

/** Clicks a button, and waits for the run that it triggers. */
async function act(page, name) {
  await press(page, name);
  await idle(page);
}

async function stepUntil(page, step, locator) {
  while (!(await locator.first().isVisible())) {
    const before = (await field(page, "Time").inputValue()) + (await clock(page));
    await press(page, step);
    assert.notEqual((await field(page, "Time").inputValue()) + (await clock(page)), before, `the run ended without ${locator}`);
  }
}

test("the site is small, also on a server that does not compress", async (t) => {
  const page = await visit(t, "#sandbox");
  await sees(page, "Your turn");
  const bytes = [...page.served.values()].reduce((sum, body) => sum + body.length, 0);
  const engine = [...page.served].find(([name]) => name.endsWith("engine.wasm.gz"))?.[1];
  // sim/lesson limits the size of the engine. Unpacked, it would be five times as large.
  assert(engine && bytes < 2 * engine.length, `the first result needs ${bytes} bytes, of which ${engine?.length} are the engine`);
});

test("the engine starts if the browser has already unpacked it", async (t) => {
  await sees(await visit(t, "#sandbox", { encodesGz: true }), "Your turn");
});

async function guess(page) {
  await button(page, "The old page").press("Enter");
  await sees(page, "You were right.");
}

test("a stale read has a mark, and forced colours hide neither the caption nor the guess", async (t) => {
  const page = await visit(t, "#near-and-far", { forcedColors: "active" });
  await guess(page);
  await sees(page.locator(".diagram"), "read → “old” ✗");
  assert.match(await onMap(page, "Tokyo").ariaSnapshot(), /Problem: Ken got “old”/);
  await hears(page, /^You were right\. Problem: Ken reads .* gets “old”/);
  await settled(page.locator(".scene"));
  const caption = page.locator(".caption .layers");
  const withoutSpacers = await caption.screenshot({ style: ".caption .layers > :not(p) { opacity: 0 }" });
  assert(withoutSpacers.equals(await caption.screenshot()), "the spacers cover the caption");
  const decorations = await page.locator(".choices button").evaluateAll((all) => all.map((e) => getComputedStyle(e).textDecorationLine));
  assert.deepEqual(decorations.toSorted(), ["none", "underline"]);
});

test("at a zoom of 200 %, nothing covers the focus", async (t) => {
  const page = await visit(t, "#near-and-far", { viewport: { width: 640, height: 360 } });
  await guess(page);
  await look(page, "zoomed");
  for (let tabs = 0; tabs < 25; tabs++) {
    await page.keyboard.press("Tab");
    const covered = await page.locator(".to-conclusion").evaluate((bar) => {
      const focused = document.activeElement;
      const [a, b] = [focused, bar].map((e) => e.getBoundingClientRect());
      return focused !== bar && a.top >= b.top && a.bottom <= b.bottom ? focused.outerHTML : "";
    });
    assert.equal(covered, "");
  }
});

test("the sandbox shows and says what a model allows and costs", async (t) => {
  const page = await visit(t, "#sandbox", { viewport: { width: 1280, height: 720 } });
  await sees(page, "Your turn");
  for (const model of (await page.locator(".intro fieldset button").allTextContents()).toReversed()) {
    await act(page, model);
    await hears(page, `${model}. Violated: `);
    for (const selector of [".summary", ".task [tabindex]"]) {
      const bottom = await page.locator(selector).evaluate((e) => e.getBoundingClientRect().bottom + scrollY);
      assert(bottom <= 720, `with ${model}, ${selector} ends at ${bottom}`);
    }
  }
  await act(page, "Task 2");
  await act(page, "Bounded staleness");
  await hears(page, /Requests that failed: 1\. Solved\./);
  await sees(page.locator(".summary"), "Requests that failed: 1.");
  await act(page, "Read");
  await hears(page, /^Action 1: Ann reads/);
});

test("the sandbox says what has happened, and nothing about an earlier run", async (t) => {
  const page = await visit(t, "#sandbox");
  await sees(page, "Your turn");
  for (const place of ["Virginia", "Oregon"]) {
    await press(page, "To the start");
    await select(page, "Place", place);
    await act(page, "Read");
    await hears(page, new RegExp(`^Action .: Ann reads the key “page” in ${place}`));
  }
  await act(page, "Undo");
  await hears(page, /^Removed: Read page: Ann in Virginia\./);
  await act(page, "Undo");

  await press(page, "To the end");
  await press(page, "Show me");
  const violation = await page.locator(".badges p").first().textContent();
  await hears(page, violation);
  const time = await page.locator(".clock").textContent();
  await act(page, "Causal session");
  await press(page, "To the start");
  while ((await page.locator(".clock").textContent()) !== time) await press(page, "Step forward");
  await hears(page, `${time}. `);
});

test("a damaged engine is reported", async (t) => {
  const page = await visit(t, "#lessons", { serviceWorkers: "block" });
  await page.route("**/engine.wasm.gz", (route) => route.fulfill({ body: "<!doctype html>" }));
  await page.evaluate(() => (location.hash = "sandbox"));
  await page.reload();
  await sees(page, "engine.wasm.gz is incomplete or damaged. Reload the page.");
});

test("a browser without WebAssembly is told so", async (t) => {
  const page = await visit(t, "#sandbox");
  await page.addInitScript(() => delete window.WebAssembly);
  await page.reload();
  await sees(page, "The simulator needs WebAssembly");
});

test("the sandbox keeps every click that is faster than the engine", async (t) => {
  const page = await visit(t, "#sandbox");
  await sees(page, "Your turn");
  const listedAtOnce = await page.evaluate(async () => {
    for (const name of ["Write", "Causal session", "Read", "Inject"]) {
      [...document.querySelectorAll("button")].find((b) => b.textContent === name).click();
      for (let i = 0; i < 20; i++) await null; // these microtasks let a run begin, but not end
    }
    return document.querySelectorAll("[aria-label='Your actions'] li").length;
  });
  assert.equal(listedAtOnce, 3);
  await idle(page);
  await hears(page, /Action 1: .* Action 2: .* Action 3: /);
  assert.equal(await button(page, "Causal session").getAttribute("aria-pressed"), "true");

  await button(page, "Undo").first().dblclick();
  await idle(page);
  assert.equal(await button(page, "Undo").count(), 2, "a double click undoes one action");
});

test("a translated lesson shows the same results", async (t) => {
  async function play(afterEachStep) {
    const page = await visit(t, "#near-and-far");
    const texts = [];
    for (const control of [".choices button", "button.primary:visible", "button.primary:visible"]) {
      await page.locator(control).first().waitFor();
      await idle(page);
      await afterEachStep(page);
      await page.locator(control).first().click();
      await idle(page);
      await settled(page.locator("main"));
      texts.push(await page.locator(".intro, .map, .log").allTextContents());
    }
    return texts;
  }
  assert.deepEqual(await play(translate), await play(() => {}));
});

test("the last Inject and the last Undo keep the focus", async (t) => {
  const page = await visit(t, "#break-it");
  await button(page, "Inject").waitFor();
  for (const name of ["Inject", "Undo"]) {
    while (await button(page, name).count()) {
      await button(page, name).first().press("Enter");
      await idle(page);
    }
    assert(await page.evaluate(() => document.activeElement !== document.body), `${name} has lost the focus`);
  }
});

test("time plays, steps back and scrubs", async (t) => {
  const page = await visit(t, "#near-and-far", { reducedMotion: "no-preference" });
  const tokyo = (value) => button(page, `Why does Tokyo have ${value} for page?`);
  await tokyo("old").waitFor();
  await look(page, "first");
  await press(page, "The old page");
  await press(page, "Speed 1×");
  await press(page, "Speed 0.25×");
  await sees(page, "You were right.");
  await tokyo("old").waitFor();

  await press(page, "To the end");
  await tokyo("new").click();
  await sees(page.locator(".why"), "Virginia");
  await stepUntil(page, "Step back", tokyo("old"));
  await look(page, "why");
  await press(page, "Step forward");
  await tokyo("new").waitFor();

  await press(log(page), /Ken/);
  await tokyo("old").waitFor();
  await sees(onMap(page, "Tokyo"), "Ken got “old”");
  await field(page, "Time").press("Home");
  assert.match(await clock(page), /^0\sms$/);

  await page.getByText("Which guarantees held?").click();
  assert.equal(await page.locator(".broken").count(), 0);
  // Both clicks happen before the next frame, so the run cannot end between them.
  const between = await button(page, "Play").evaluate(async (toggle) => {
    await toggle.click();
    const name = toggle.ariaLabel;
    toggle.click();
    return name;
  });
  assert.equal(between, "Pause");
  await button(page, "Play").waitFor();
  assert.match(await clock(page), /^0\sms$/);
  await press(page, "Play");
  await press(page, "Show me");
  await tokyo("old").waitFor();
});

async function compareModels(page) {
  const ownWrites = page.locator(".broken", { hasText: /read.your.writes/i });
  await sees(page, "Your turn");
  assert.equal(await page.locator(".broken, .odd").count(), 0);
  await press(page, "To the end");
  await press(ownWrites, "Show me");
  await sees(ownWrites, "But Ann wrote “two”");
  await act(page, "Acknowledged by all");
  assert.match(
    await log(page).textContent(),
    /writes “three”.* and waits\..*Ben .* gets “three”.*Ann gets the acknowledgement after.*São Paulo can reach the others again/,
  );
  await sees(log(page).locator(".odd"), /Ben .* gets “two”.*Tokyo does not have it yet/);
  await look(page, "story");
  await act(page, "Read-your-writes");
  await ownWrites.waitFor({ state: "detached" });
  await page.getByText("Compare all models").click();
  for (const name of [/^Slowest write/, /^Slowest read/]) await sees(page.getByRole("row", { name }), /^2\ss, failed$/);
  const states = (name) =>
    page
      .getByRole("row", { name })
      .getByRole("img")
      .evaluateAll((marks) => marks.map((m) => m.ariaLabel));
  assert.deepEqual(await states(/^No edit replaces/), Array(8).fill("violated"));
  assert.deepEqual(await states(/^The later write wins/), [...Array(7).fill("happened to hold"), "guaranteed"]);
  const wantOwnWrites = ["violated", "violated", "guaranteed", "guaranteed", "violated", "guaranteed", "guaranteed", "guaranteed"];
  assert.deepEqual(await states(/^You see your own/), wantOwnWrites);
  await look(page, "comparison");
  const wide = page.viewportSize();
  await page.setViewportSize(phone.viewport);
  await sees(page, "Scroll sideways");
  await look(page, "comparison-phone");
  await page.setViewportSize(wide);
  await page.getByText("Compare all models").click();
}

async function sendRequests(page) {
  await field(page, "Value").fill("grüß 'dich'");
  await act(page, "Write");
  await sees(onMap(page, "Oregon"), "grüß");
  await select(page, "Person", "Ken");
  await select(page, "Place", "Tokyo");
  await page.getByLabel("with a bookmark").check();
  await act(page, "Read");
  await sees(onMap(page, "Tokyo"), "Ken got “grüß 'dich'”");
  await act(page, "Delete");
  await act(page, "List");
  await sees(onMap(page, "Tokyo"), "Ken found nothing");
}

async function injectAndHealFaults(page) {
  const signs = { Isolate: "isolated", Freeze: "frozen", "Power off": "no power", "Clock ahead": "wrong clock" };
  for (const [fault, sign] of Object.entries(signs)) {
    await select(page, "Fault", fault);
    await act(page, "Inject");
    await sees(onMap(page, "Virginia"), sign);
    await act(page, "Heal");
    await onMap(page, "Virginia").getByText(sign).waitFor({ state: "detached" });
  }
}

async function forkAndSwitchBack(page) {
  const original = await digest(page);
  await press(page, "To the start");
  await select(page, "Fault", "Slow one way");
  await act(page, "Inject");
  assert.notEqual(await digest(page), original);
  await act(page, "Switch to it");
  assert.equal(await digest(page), original);
}

async function shareRun(t, page) {
  await page.getByText("Share this run").click();
  await press(field(page, "Link"), "Copy");
  await sees(page, "Copied");
  await look(page, "share");
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  assert.equal(await digest(await open(t, copied)), await digest(page));

  await repeatInTerminal(page, await directory(t));
}

test("the sandbox compares models, forks, and shares its run", async (t) => {
  const page = await visit(t, "#sandbox", { permissions: ["clipboard-read", "clipboard-write"] });
  await compareModels(page);
  await sendRequests(page);
  await injectAndHealFaults(page);
  await forkAndSwitchBack(page);
  await shareRun(t, page);
});

test("requests travel to a single primary, and either direction can lose one", async (t) => {
  const page = await visit(t, "#sandbox?setting=primary");
  await sees(page, "Your turn");
  assert.equal(await field(page, "with a bookmark").count(), 0);
  await sees(onMap(page, "Virginia"), /^primary$/);
  await page.locator(".badges li", { hasText: "Every request is served" }).getByRole("img", { name: "held so far" }).waitFor();
  await press(page, "To the end");
  await sees(log(page), "Ken, in Tokyo, reads the key “page” at the Virginia node");
  await sees(onMap(page, "São Paulo"), "Ken got no response");
  await sees(log(page), "The request is lost on its way to Virginia");
  await sees(page.locator(".figures div", { hasText: "Slowest successful read" }), /^\d{3}\sms$/);
  const losses = () => Promise.all([".request .lost", ".response .lost"].map((arrow) => page.locator(arrow).count()));
  assert.deepEqual(await losses(), [1, 0]);

  const cutWayBack = { do: "net.cut", at: 1490, for: 200, node: 0, to: 1 };
  await page.goto(new URL(linkTo("sandbox", "primary", [cutWayBack]), page.url()).href);
  await sees(page, "Partition one way: Virginia → Frankfurt");
  await idle(page);
  await press(page, "To the end");
  await sees(log(page), "the response is lost on its way back. Virginia stores the write, but Ben cannot know that.");
  assert.deepEqual(await losses(), [1, 1]);
  await look(page, "primary");
});

test("a level can be lost and won", async (t) => {
  const page = await visit(t, "#break-it");
  await select(page, "To", "Tokyo");
  await act(page, "Inject");
  await act(page, "Run the scene");
  await sees(page, "Not yet.");
  await look(page, "break-it-lost");
  await select(page, "From", "Frankfurt");
  await act(page, "Inject");
  assert.match(await clock(page), /^0\sms$/);
  await act(page, "Run the scene");
  await sees(page, "You won.");
  await look(page, "break-it");
  await act(page, "Rewind and try again");
  await act(page, "Undo");
  await page.getByText("A hint").click();
  await act(page, "Show a solution");
  await sees(page, "This is one solution.");
});

test("a damaged link says so, and a link to a setting tells the story", async (t) => {
  const page = await visit(t, "#sandbox?actions=W3si"); // the base64 of [{"
  await sees(page, "This link is damaged");
  await page.goto(new URL(`#sandbox?actions=${btoa('[{"do":"proc.crash","at":0,"node":99}]')}`, page.url()).href);
  await page.getByRole("link", { name: "Start again" }).click();
  await sees(page, "Your turn");
  await page.goto(new URL("#near-and-far?seed=1&setting=all", page.url()).href);
  await sees(page, lessons[0].story);
  await sees(page, "This run adds a fix");
});

test("the site works without its server after one visit", async (t) => {
  const page = await visit(t, "#sandbox");
  const online = await digest(page);
  await look(page, "sandbox");
  await page.evaluate(() => navigator.serviceWorker.ready);
  page.stopServer();
  await page.reload();
  assert.equal(await digest(page), online);
});
