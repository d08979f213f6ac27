// The page's figures in docs/benchmarks.md. They are printed and not asserted, because they depend on the machine.

import test from "node:test";
import { button, onMap, open, press, sees, start } from "./harness.js";

const moving = { reducedMotion: "no-preference" };
const dev = (t, ...args) => start(t, "dev", "--listen", "127.0.0.1:0", ...args);
const idle = (page) => page.locator("[aria-busy=false]").waitFor();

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

test("25 nodes", async (t) => {
  const page = await lessons(t);
  await page.visit("#big-sandbox");
  await press(page, "To the start");
  await press(page, "Play");
  const frames = await page.evaluate(async () => {
    // The map draws each message as one rounded rectangle.
    let messages = 0;
    const { roundRect } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.roundRect = function (...args) {
      messages++;
      roundRect.apply(this, args);
    };
    const frames = [];
    for (let last = performance.now(); document.querySelector("[aria-label=Pause]"); messages = 0) {
      const now = await new Promise(requestAnimationFrame);
      frames.push({ messages, took: now - last });
      last = now;
    }
    return frames;
  });
  for (const least of [0, 200]) {
    const some = frames.filter((f) => f.messages >= least);
    const rate = (1000 * some.length) / some.reduce((sum, f) => sum + f.took, 0);
    t.diagnostic(`${some.length} frames with at least ${least} messages: ${rate.toFixed(1)} a second`);
  }

  const steps = await button(page, "Step back").evaluate(async (back) => {
    const steps = [];
    while (steps.length < 50) {
      const began = performance.now();
      back.click();
      await new Promise((painted) => requestAnimationFrame(() => setTimeout(painted)));
      steps.push(Math.round(performance.now() - began));
    }
    return steps.sort((a, b) => a - b);
  });
  t.diagnostic(`a step back: median ${steps[steps.length / 2]} ms, at most ${steps.at(-1)} ms`);

  const lap = stopwatch(t);
  await press(page, "Save");
  await idle(page);
  lap("an action has played the run again");
});

test("hearsay dev", async (t) => {
  // The page outlives the cluster here.
  const page = await open(t, "about:blank", { ...moving, expected: /Failed to load resource/ });
  const lap = stopwatch(t);
  await page.goto((await dev(t)).page);
  await sees(page, "10 of 10 nodes ready");
  await onMap(page, "Tokyo").waitFor();
  lap("five regions are on the map");
});
