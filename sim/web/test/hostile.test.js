// Tests the lessons with links and input that no lesson expects.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { idle, press, sees, visit } from "./harness.js";

const link = (lesson, actions) => `#${lesson}?${new URLSearchParams({ actions: Buffer.from(JSON.stringify(actions)).toString("base64") })}`;
const follow = (page, hash) => page.evaluate((to) => void (location.hash = to), hash);

test("hostile links neither break the page nor block the engine", async (t) => {
  const page = await visit(t, "#the-reload?seed=-1");
  await sees(page, "This link is damaged");

  await follow(page, link("near-and-far", [{ do: "put", at: 1, node: 0, key: "k", value: "<b>&\u0000\uffff" }]));
  await idle(page);
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download the diagram as SVG")]);
  const svg = await readFile(await download.path(), "utf8");
  const text = await page.evaluate((file) => new DOMParser().parseFromString(file, "image/svg+xml").documentElement.textContent, svg);
  assert(text.includes("<b>&\ufffd\ufffd"), text);

  await follow(page, link("the-reload", [{ do: "get", key: "k", at: 1, node: 99, Node: 0 }]));
  await sees(page, "This link is damaged");

  // This run of 20 nodes would keep the engine busy for minutes. The learner leaves as soon as it has begun.
  await page.evaluate(() => {
    const { postMessage } = Worker.prototype;
    Worker.prototype.postMessage = function (...args) {
      postMessage.apply(this, args);
      location.hash = "#the-reload";
    };
  });
  await Promise.all([
    page.waitForEvent("worker"),
    follow(page, link("pass-it-on", [{ do: "proc.pause", at: 120_000, for: 120_000, node: 0 }])),
  ]);
  await idle(page);
  await sees(page, "Take a guess");
});

test("a slider that is moved quickly runs only the first and the last setting", async (t) => {
  const page = await visit(t, "#two-clocks?setting=50ms");
  await idle(page);
  const last = await page
    .getByRole("slider")
    .first()
    .evaluate(async (slider) => {
      const { postMessage } = Worker.prototype;
      window.runs = 0;
      Worker.prototype.postMessage = function (...args) {
        window.runs++;
        postMessage.apply(this, args);
      };
      for (const value of [0, 1, 0, 1, 0, slider.max]) {
        slider.value = value;
        slider.dispatchEvent(new Event("change"));
        for (let i = 0; i < 20; i++) await null; // these microtasks let a run begin, but not end
      }
      return Number(slider.max);
    });
  await idle(page);
  assert.equal(await page.evaluate(() => window.runs), 2);
  assert.equal(await page.getByRole("slider").first().inputValue(), String(last));
});

test("the course starts although the browser's storage is damaged", async (t) => {
  const page = await visit(t, "#lessons");
  await page.evaluate(() => {
    sessionStorage.setItem("hearsay-runs", '[["cut off');
    localStorage.setItem("hearsay.finished/some/directory", "{}");
  });
  await page.reload();
  await sees(page, /^0 of \d+ finished/);
});
