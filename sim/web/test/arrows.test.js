// Checks the diagram of every run of the course: it keeps the order of events, and no label hides the head of an arrow.
// Without MODES=all, the heads are checked in a sample of the runs.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { runnerImport } from "vite";
import { hiddenHeads } from "./collisions.js";
import { hearsay, settled, visit } from "./harness.js";

const lessons = JSON.parse(await readFile(join(process.env.SITE, "lessons.json")));
const runs = lessons.flatMap((lesson) => [
  ...[lesson.opening, ...lesson.settings]
    .filter(Boolean)
    .map(({ id }) => ({ lesson, hash: `${lesson.id}?setting=${id}`, flags: ["--setting", id] })),
  ...(lesson.check ? [{ lesson, hash: `${lesson.id}?check=1`, flags: ["--check"] }] : []),
]);

const load = async (name) => (await runnerImport(join(import.meta.dirname, `../src/${name}.ts`))).module;

/** Returns each start and end of a request, each response of a person's own node, and each change of a node. */
function eventsOf(layout, { endOf, legsOf }) {
  const { figure, lines, axis } = layout;
  const ofCalls = figure.calls.flatMap((call) => [
    { name: `the start of ${call.request}`, time: call.invoked, x: lines.get(call)[0][0].x, lane: call.journeys ? -1 : call.server },
    { name: `the end of ${call.request}`, time: call.returned, x: endOf(layout, call).x, lane: call.journeys ? -1 : call.server },
    ...legsOf(call).flatMap(({ local, sent, server }, i) =>
      local ? { name: `a local leg of ${call.request}`, time: sent, x: lines.get(call)[i][0].x, lane: server, call } : [],
    ),
  ]);
  const changes = [...figure.bars, ...figure.bands]
    .filter(({ from }) => from >= 0)
    .map(({ label, from, lane }) => ({ name: `the change to ${label}`, time: from, x: axis.x(from), lane, isChange: true }));
  return [...ofCalls, ...changes];
}

test("no diagram reorders events, whatever its width", async (t) => {
  // Labels only choose among the scales, so an estimate of their width will do.
  const pen = { measureText: (text) => ({ width: 6 * text.length }) };
  globalThis.document = { createElement: () => ({ getContext: () => pen }) };
  t.after(() => delete globalThis.document);
  const [layouts, { figureOf }, { coloursOf, keysOf }] = await Promise.all(["diagram/layout", "diagram/recording", "learn/scene"].map(load));

  const faults = [];
  for (const { lesson, hash, flags } of runs) {
    const recording = JSON.parse((await hearsay("sim", "lesson", lesson.id, ...flags, "--output", "json")).stdout);
    const figure = figureOf(lesson, recording, { colours: coloursOf(recording), keys: keysOf(recording).slice(-3), detail: "writes" });
    const focus = lesson.kind === "lesson" ? recording.decisive.at : undefined;
    for (const width of [280, 330, 600, 900]) {
      const events = eventsOf(layouts.layOut({ ...figure, focus }, width, 1), layouts);
      assert(events.length > 1, `${hash} has no events`);
      for (const a of events) {
        const isRelated = (b) => a.lane === b.lane || !(a.isChange || b.isChange);
        const b = events.find((b) => isRelated(b) && a.time < b.time && a.x > b.x + 0.01);
        if (b) faults.push(`${hash} at ${width} px draws ${a.name} ${(a.x - b.x).toFixed(1)} px after ${b.name}`);
      }
    }
  }
  assert.deepEqual(faults, []);
});

test("on a wide screen, no label hides the head of an arrow", async (t) => {
  const page = await visit(t, "", { viewport: { width: 1280, height: 720 } });
  const faults = [];
  for (const { lesson, hash } of runs.filter((_, i) => process.env.MODES === "all" || i % 4 === 0)) {
    const previous = await page.locator("h1").elementHandle();
    await page.evaluate((to) => (location.hash = to), hash);
    await previous.waitForElementState("hidden");
    await page.locator("[aria-busy=false] .timebar").waitFor();
    if (await page.locator(".timebar.waiting").count()) await page.locator(".choices button").first().click();
    if (lesson.kind === "lesson") await page.locator(".caption.decisive").waitFor();
    else await page.getByRole("button", { name: "To the end" }).click();
    await settled(page.locator(".scene"));
    faults.push(...(await page.locator(".diagram").evaluate(hiddenHeads)).map((fault) => `${hash}: ${fault}`));
  }
  assert.deepEqual(faults, []);

  await page.addStyleTag({ content: ".diagram-front text { font-size: 60px }" });
  assert.notDeepEqual(await page.locator(".diagram").evaluate(hiddenHeads), [], "the check finds nothing");
});
