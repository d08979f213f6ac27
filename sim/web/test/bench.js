// Measures how fast the web UI loads and draws. The figures are printed and not asserted, because they depend on the machine.

import { readFile } from "node:fs/promises";
import test from "node:test";
import { field, hears, idle, onMap, open, press, sees, start } from "./harness.js";

const moving = { reducedMotion: "no-preference" };
const dev = (t, ...args) => start(t, "dev", "--listen", "127.0.0.1:0", ...args);

async function lessons(t) {
  const host = await dev(t, "--regions", 1, "--nodes-per-region", 1);
  const page = await open(t, "about:blank", moving);
  return Object.assign(page, { visit: (hash) => page.goto(`${host.page}/${hash}`) });
}

function stopwatch(t) {
  const began = performance.now();
  return (event) => t.diagnostic(`${event}: ${Math.round(performance.now() - began)} ms`);
}

test("a first visit", async (t) => {
  const page = await lessons(t);
  const lap = stopwatch(t);
  await page.visit("#near-and-far");
  await sees(onMap(page, "Tokyo"), "old");
  lap("the first lesson is ready");
  await press(page, "The old page");
  await sees(page, "You were right.");
  lap("its anomaly is explained");
});

test("every lesson, once the engine has loaded", async (t) => {
  const page = await lessons(t);
  const all = JSON.parse(await readFile(new URL("../dist/lessons.json", import.meta.url)));
  await page.visit("#near-and-far");
  await sees(onMap(page, "Tokyo"), "old");
  const times = [];
  for (const { id, title } of all.slice(1)) {
    const began = performance.now();
    await page.visit(`#${id}`);
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    await idle(page);
    times.push({ id, ms: Math.round(performance.now() - began) });
  }
  times.sort((a, b) => a.ms - b.ms);
  t.diagnostic(`the median: ${times[times.length >> 1].ms} ms`);
  t.diagnostic(`the slowest, ${times.at(-1).id}: ${times.at(-1).ms} ms`);
});

test("the tab Experiments", async (t) => {
  const host = await dev(t, "--regions", 1, "--nodes-per-region", 1);
  const page = await open(t, `${host.page}#experiments`, moving);
  for (const name of ["my-scenario", "counters-lose-increments", "write-to-thirty-cities"]) {
    await page.getByRole("link", { name, exact: true }).first().click();
    await field(page, "Scenario").waitFor();
    const lap = stopwatch(t);
    await field(page, "Scenario").press("Control+Enter");
    await hears(page, "The run has ended");
    await page.frameLocator("iframe").getByRole("heading", { name }).first().waitFor();
    lap(`the report of ${name} is shown`);
    await page.getByRole("link", { name: "All experiments", exact: true }).click();
  }
});

test("hearsay dev", async (t) => {
  // The page outlives the cluster here.
  const page = await open(t, "about:blank", { ...moving, expected: /Failed to load resource/ });
  const lap = stopwatch(t);
  await page.goto((await dev(t)).page);
  await sees(page, "10 of 10 nodes ready");
  await onMap(page, "ap-northeast").waitFor();
  lap("five regions are on the map");
});
