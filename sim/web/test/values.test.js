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

test("a conflict has a small value whole, and a long one where it differs", async (t) => {
  const cluster = await dev(t, 2);
  const page = await open(t, cluster.page, { viewport: { width: 1280, height: 720 } });
  await write(page, "us-east", "first");
  await sees(page, "It reached every node");
  await chaos(cluster, "isolate", "eu-west", "--for", "1h");
  const profile = (name, city) => JSON.stringify({ name, about: "Likes tea. ".repeat(10), city });
  const cart = (coupon) => JSON.stringify({ items: "é lamp, ".repeat(170), coupon });
  const pairs = {
    profile: [profile("Ann", "Oslo"), profile("Ben", "Rome")],
    cart: [cart("SPRING"), cart("WINTER")],
    image: [Uint8Array.of(0x89, 0x50, 0xff, 1, 2, 3), Uint8Array.of(0x89, 0x50, 0xfe, 1, 2, 3)],
    twin: ["same", "same"],
    url: ["https://example.com/products", "https://example.com/products/"],
  };
  for (const [key, values] of Object.entries(pairs)) {
    for (const [region, body] of values.entries())
      await fetch(`${cluster.regions[region].nodes[0].api}/${key}`, { method: "PUT", body, headers: { "X-KV-Namespace": "notes" } });
  }
  await press(page, "Heal all");
  const conflicts = card(page, "Conflicts");
  assert.equal(await wholeValue(page, button(conflicts, /^…"Ann/)), pairs.profile[0]);
  await sees(conflicts, '…"SPRING"} lost to …"WINTER"}');
  await sees(conflicts, "(binary: …ff 01 02…) lost to (binary: …fe 01 02…)");
  await sees(conflicts, "…ducts lost to …ducts/");
  await sees(conflicts, "The values are equal, so at most metadata or a TTL was lost.");
  await look(page, "live-conflicts");
  await press(conflicts, '…"SPRING"}');
  await sees(page.getByRole("dialog"), /that follow the first 1,4\d\d\. A conflict shows only this part of it\./);
  await look(page, "live-lost-part");
  await page.keyboard.press("Escape");

  await press(page, "Replicas");
  const chip = card(page, "Replicas").getByTitle("Show the whole value").first();
  await chip.click();
  await press(page.getByRole("dialog"), "Close");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await chip.and(page.locator(":focus")).waitFor();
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
  await button(page, "Replace the delay").waitFor();
  await says(page, "Injected: net.delay 2s from us-east, ap-northeast to eu-west.");
  await page.keyboard.press("Escape");
  await field(page, "Value").fill("slow");
  await press(page, "Write");
  await sees(page.locator(".lanes li", { hasText: "eu-west" }), /^([2-9]|\d\d)[\d.]*\ss$/);
});
