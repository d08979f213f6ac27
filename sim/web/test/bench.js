// Measures how fast the web UI loads and draws. The figures are printed and not asserted, because they depend on the machine.

import test from "node:test";
import { onMap, open, press, sees, start } from "./harness.js";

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

test("hearsay dev", async (t) => {
  // The page outlives the cluster here.
  const page = await open(t, "about:blank", { ...moving, expected: /Failed to load resource/ });
  const lap = stopwatch(t);
  await page.goto((await dev(t)).page);
  await sees(page, "10 of 10 nodes ready");
  await onMap(page, "ap-northeast").waitFor();
  lap("five regions are on the map");
});
