// Tests how the live view shows real values, and that its buttons end only the faults that they name.

import assert from "node:assert/strict";
import test from "node:test";
import { button, field, look, onMap, open, press, sees, select } from "./harness.js";
import { answer, card, chaos, dev, healthy, says, write } from "./live.js";

const crashes = /status of 50[03]/;

/** Returns the texts that are cut off sideways within scope. */
const clipped = (scope) =>
  scope.locator(".value").evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.textContent));

async function wholeValue(page, chip) {
  await chip.click();
  const text = await page.getByRole("dialog").locator("pre").textContent();
  await look(page, "whole-value");
  await page.keyboard.press("Escape");
  return text;
}

test("a read and a conflict show where two long values differ, and lead to all of them", async (t) => {
  const page = await open(t, (await dev(t, 2)).page, { viewport: { width: 1280, height: 800 } });
  const product = (colour) => JSON.stringify({ about: "A lamp. ".repeat(30), url: `https://example.com/products/${colour}` });
  await write(page, "us-east", "first");
  await sees(page, "It reached every node");
  await press(page, "Cut off eu-west");
  await says(page, "split into 2 sides");
  await write(page, "us-east", product("blue"), '{"about"');
  await write(page, "eu-west", product("green"), '…/green"}');
  await sees(onMap(page, "us-east"), '…/blue"}');

  const reads = card(page, "Read it");
  await press(page, /^Read at us-east-1/);
  await sees(reads, 'Stale: it missed …/green"}');
  assert.equal(await wholeValue(page, button(reads, '…/blue"}')), product("blue"));

  await press(page, "Heal all");
  const conflicts = card(page, "Conflicts");
  await sees(conflicts, '…/blue"} lost to …/green"}');
  assert.deepEqual([...(await clipped(conflicts)), ...(await clipped(reads))], []);
  assert.equal(await wholeValue(page, button(conflicts, '…/blue"}')), product("blue"));
  await look(page, "live-long-values");

  const long = "x".repeat(1500);
  await write(page, "us-east", long, "xxx");
  await press(page, /^Read at us-east-1/);
  assert.equal(await wholeValue(page, button(reads, /^xxx/)), long);
});

test("binary and empty values are named, on the map and in a read", async (t) => {
  const cluster = await dev(t, 2);
  const page = await open(t, cluster.page);
  for (const [body, shown] of [
    [Uint8Array.of(0x89, 0xff, 0), "(binary, 3 bytes)"],
    ["", "(empty)"],
    ["a\r\nb", "a↵b"],
  ]) {
    await fetch(`${cluster.regions[0].nodes[0].api}/k`, { method: "PUT", body, headers: { "X-KV-Namespace": "notes" } });
    await press(page, `Read at eu-west-1: ${shown}`);
    await sees(card(page, "Read it"), `returned ${shown}`);
  }
});

test("a button ends only the fault that it names, and Faults lists all of them", async (t) => {
  const cluster = await dev(t, 3, 2);
  const page = await open(t, cluster.page, { expected: crashes });
  await chaos(cluster, "partition", "us-east", "eu-west,ap-northeast", "--for", "1h");
  await says(page, "us-east is cut off.");
  await press(page, "Cut off eu-west");
  await press(page, "Reconnect eu-west");
  await button(page, "Cut off eu-west").waitFor();

  await chaos(cluster, "crash", "eu-west", "--for", "1h");
  const restart = () => press(onMap(page, "eu-west"), "Restart eu-west-1 by healing proc.crash on eu-west");
  assert.equal(await answer(page, restart, false), "Heal proc.crash on eu-west?");
  await press(page, "Faults");
  const sheet = card(page, "Faults");
  await sees(sheet, "net.partition between (us-east) and (eu-west, ap-northeast)");
  await sees(sheet, "proc.crash on eu-west");
  await look(page, "live-all-faults");
  await press(page, "Heal all");
  await healthy(page, "6 of 6 nodes ready");
});

test("the page delays the messages to a region", async (t) => {
  const page = await open(t, (await dev(t, 3)).page);
  await write(page, "us-east", "quick");
  await sees(page, "It reached every node");
  await press(page, "Faults");
  await select(page, "To", "eu-west");
  await press(page, "Delay");
  await says(page, "Injected: net.delay 2s from us-east, ap-northeast to eu-west.");
  await page.keyboard.press("Escape");
  await field(page, "Value").fill("slow");
  await press(page, "Write");
  await sees(page.locator(".lanes li", { hasText: "eu-west" }), /^([2-9]|\d\d)[\d.]*\ss$/);
});
