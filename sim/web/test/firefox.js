// Follows the README through the web UI in Firefox. It uses Puppeteer, because Playwright needs its own build of that browser.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { launch } from "puppeteer-core";
import { cleanUp, directory, exec } from "./harness.js";
import { dev } from "./live.js";
import { escapeScript } from "./sandbox.js";

const sees = (scope, text) => scope.waitForFunction((part) => document.body.innerText.includes(part), {}, text);
const press = (scope, name) => scope.locator(`::-p-xpath(//*[self::a or self::button][@aria-label="${name}" or .="${name}"])`).click();

test("a newcomer causes a stale read, runs an experiment, and saves its plot", async (t) => {
  const cluster = await dev(t, 3);
  const downloads = await directory(t);
  const browser = await launch({
    browser: "firefox",
    executablePath: (await exec("sh", ["-c", "command -v firefox-esr"])).stdout.trim(),
    defaultViewport: { width: 1366, height: 850 },
    extraPrefsFirefox: { "browser.download.folderList": 2, "browser.download.dir": downloads },
  });
  cleanUp(t, () => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);

  await page.goto(cluster.page);
  await press(page, "Write");
  await sees(page, "It reached every node");
  await press(page, "Cut off ap-northeast");
  await sees(page, "ap-northeast is cut off.");
  await press(page, "Write");
  await sees(page, "It has reached 2 of 3 nodes");
  await press(page, "Read at ap-northeast-1: world");
  await sees(page, "Stale:");
  await press(page, "Reconnect ap-northeast");

  await press(page, "Experiments");
  await press(page, "both-sides-of-a-cut-write");
  await press(page, "Run");
  const report = await page.waitForFrame((frame) => frame.url().includes("/reports/"));
  for (const [name, type, start] of [
    ["CSV", ".csv", /metric/],
    ["Download as an animated GIF", ".gif", /^GIF89a/],
    ["SVG", ".svg", /<svg/],
  ]) {
    await page.bringToFront(); // Firefox opens some files after it has saved them
    await press(report, name);
    let content = "";
    for (let polls = 0; content === ""; polls++) {
      assert(polls < 300, `Firefox has saved no ${type} file`);
      await pause(200);
      const file = (await readdir(downloads)).find((saved) => saved.endsWith(type));
      if (file) content = await readFile(join(downloads, file), "latin1");
    }
    assert.match(content, start);
  }

  const told = page.evaluate(() => new Promise((resolve) => addEventListener("message", (e) => resolve(e.data))));
  await report.evaluate(escapeScript(cluster.page));
  assert.deepEqual(await told, []);
});
