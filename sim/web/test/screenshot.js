// Takes the README's screenshots.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { animate } from "./animation.js";
import { field, idle, onMap, open, openReport, press, root, sees, select, settled, start } from "./harness.js";

const pause = 4000; // ms; at a person's pace, the story fills the charts

test("five regions after a conflict, while one is cut off and misses a write", async (t) => {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0");
  const page = await open(t, cluster.page, { viewport: { width: 1440, height: 900 }, deviceScaleFactor: 1.5 });
  async function setPrice(region, price, outcome) {
    await field(page, "Key").fill("price");
    await field(page, "Value").fill(price);
    await select(page, "Region", region);
    await press(page, "Write");
    await sees(onMap(page, region), price);
    await sees(page, outcome);
    await page.waitForTimeout(pause);
  }
  async function cutOff(region) {
    await press(page, `Cut off ${region}`);
    await sees(onMap(page, region), "cut off");
  }
  await setPrice("us-east", "$8", "every node");
  await cutOff("sa-east");
  await setPrice("sa-east", "$9", "2 of 10 nodes");
  await setPrice("eu-west", "$10", "8 of 10 nodes");
  await press(page, "Reconnect sa-east");
  await sees(page, "$9 lost to $10");
  await sees(page, "every node");
  await page.waitForTimeout(pause);
  await cutOff("ap-northeast");
  await setPrice("us-east", "$12", "8 of 10 nodes");
  await press(page, /^Read at ap-northeast-1/);
  await sees(page, "Stale: it missed");
  await page.screenshot({ path: join(root, "docs/images/web-ui.png") });
});

test("the tab Experiments, after its first example has run", async (t) => {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0");
  const url = new URL("#experiments?scenario=both-sides-of-a-cut-write", cluster.page).href;
  const page = await open(t, url, { viewport: { width: 1280, height: 720 }, deviceScaleFactor: 1.5 });
  await press(page, "Run");
  await page.frameLocator("iframe").getByRole("img").first().waitFor();
  await page.locator(".scenario").evaluate((editor) => editor.scrollTo(0, editor.scrollHeight));
  await settled(page.frameLocator("iframe").locator("main"));
  await page.screenshot({ path: join(root, "docs/images/experiments.png") });
});

test("a lesson, at the step where its read is stale", async (t) => {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0", "--regions", "1");
  const url = new URL("?present#the-reload", cluster.page).href;
  const page = await open(t, url, { viewport: { width: 1280, height: 720 }, deviceScaleFactor: 1.5 });
  const staleRead = page.locator(".started .caption", { hasText: /gets “busy”/ });
  for (let slide = 0; slide < 20; slide++) {
    await idle(page);
    await settled(page.locator("main"));
    if (await staleRead.isVisible()) break;
    await page.keyboard.press("PageDown");
    await page.evaluate(() => new Promise(requestAnimationFrame));
  }
  await staleRead.waitFor();
  await page.screenshot({ path: join(root, "docs/images/lesson.png") });
});

test("a write that waits at the edge of Europe", async (t) => {
  const page = await openReport(t, join(root, "sim/examples/europe-is-cut-off.yaml"), { viewport: { width: 1040, height: 900 } });
  await settled(page.locator("#spread"));
  await writeFile(join(root, "docs/images/write-spreads.svg"), await animate(page.locator("#spread")));
});
