// Tests the panel that looks inside the nodes, and what the map draws of their state.

import assert from "node:assert/strict";
import test from "node:test";
import { button, linkTo, look, onMap, phone, press, sees, select, visit } from "./harness.js";

const panel = (page) => page.getByRole("region", { name: "Inside the nodes" });
const plain = (text) => text.replace(/\s+/g, " ").trim();
const row = (page, name) =>
  panel(page)
    .getByRole("row")
    .filter({ has: page.getByRole("rowheader", { name, exact: true }) });
const cells = async (page, name) => (await row(page, name).first().getByRole("cell").allTextContents()).map(plain);
const highlighted = (page, name) =>
  row(page, name)
    .first()
    .getByRole("cell")
    .evaluateAll((all) => all.map((cell) => cell.querySelector("mark") !== null));
const mark = async (page, city, name) =>
  plain(await onMap(page, city).locator(".marks div", { hasText: name }).locator("dd").textContent());

/** Opens a run, answers its question if it asks one, and opens the panel. */
async function watch(t, hash, options) {
  const page = await visit(t, hash, options);
  await page.locator("[aria-busy=false] .look").waitFor();
  if (!(await page.locator(".clock").isVisible())) await page.locator(".choices button").first().click();
  await page.locator(".clock").waitFor();
  if (!(await panel(page).isVisible())) await press(page, "Look inside");
  return page;
}

/** Steps from the start of the run until a condition holds. */
async function stepUntil(page, holds) {
  await press(page, "To the start");
  for (let steps = 0; !(await holds()); steps++) {
    assert(steps < 100, `no step has ${holds}`);
    await page.locator("[aria-label='Step forward']").dispatchEvent("click"); // much faster than a real click
  }
}

test("a bookmark lifts a timestamp above a wrong clock", async (t) => {
  const page = await watch(t, "#two-clocks?setting=own");
  await stepUntil(page, async () => (await cells(page, "day"))[0].startsWith("Monday"));
  assert.deepEqual(await cells(page, "day"), ["Monday 420.0 ms", "no entry", "no entry"]);
  assert.deepEqual(await highlighted(page, "day"), [true, false, false]);
  assert.deepEqual(await cells(page, "Ann’s"), ["has “Monday”", "lacks “Monday”", "lacks “Monday”"]);
  assert.match((await cells(page, "Wall clock"))[0], /^42\d\.\d ms 400 ms ahead$/);
  await sees(page.locator(".spacetime .stamp"), "(420, 0)");

  await press(page, "Step forward");
  assert.equal((await highlighted(page, "day"))[0], false);
  await press(page, "To the end");
  for (const cell of await cells(page, "day")) assert.match(cell, /^Friday \(420\.0 ms, \d+\)$/);
  await look(page, "inside-clocks");
});

test("a power failure loses what is only in memory", async (t) => {
  const page = await watch(t, "#the-receipt?setting=local");
  const inVirginia = async (name) => (await cells(page, name))[0];
  await stepUntil(page, async () => (await inVirginia("bill in memory")).startsWith("paid"));
  assert.equal(await inVirginia("bill in memory"), "paid not on disk yet");
  assert.equal(await mark(page, "Virginia", "on disk"), "unpaid");
  await look(page, "inside-disk");
  await stepUntil(page, () => onMap(page, "Virginia").getByText("no power").isVisible());
  assert.equal(await inVirginia("bill in memory"), "–");
  assert.equal(await inVirginia("bill on disk"), "unpaid");
});

test("a cache keeps “not found” for a minute, on a phone", async (t) => {
  const page = await watch(t, linkTo("the-photo", "cache", [{ do: "get", at: 61_000, node: 0, key: "other" }]), {
    ...phone,
    colorScheme: "dark",
  });
  assert.equal(await mark(page, "Tokyo", "in cache"), "–");
  await stepUntil(page, () => onMap(page, "Tokyo").getByText("cat.jpg").isVisible());
  assert.equal(await mark(page, "Tokyo", "in cache"), "“not found”");
  await sees(panel(page), "until 60.0 s");
  await look(page, "inside-cache-phone");
});

test("a node that is cut off falls behind, and the keyboard unfolds a part", async (t) => {
  const page = await watch(t, "#the-broken-cable?setting=eventual");
  assert.match(await mark(page, "Frankfurt", "stale by"), /^≤ 8\.\d+ s$/);
  assert.match((await cells(page, "Has Virginia’s writes up to"))[1], /^−\d+ ms$/);
  assert.equal(await row(page, "Writes from Virginia").count(), 0);
  await button(page, "Version vector").press("Enter");
  assert.deepEqual(await cells(page, "Writes from Virginia"), ["2", "1", "2"]);
  await look(page, "inside-staleness");
});

test("a tombstone is collected once it is stable", async (t) => {
  const page = await watch(t, "#the-deleted-post?setting=100ms");
  const tombstones = panel(page)
    .getByRole("rowgroup")
    .filter({ has: button(page, "Tombstones") });
  await stepUntil(page, () => tombstones.getByText("tombstone", { exact: true }).and(page.locator(".value")).first().isVisible());
  assert.equal(await tombstones.getByRole("cell", { name: "removed", exact: true }).count(), 0);
  await sees(page.locator(".picture .value"), "tombstone");
  await look(page, "inside-tombstones");
  await press(page, "To the end");
  assert.equal(await tombstones.getByRole("cell", { name: "removed", exact: true }).count(), 3);
});

test("with more nodes than columns, the learner chooses which to compare", async (t) => {
  const page = await visit(t, "#sandbox");
  await press(page, "Look inside");
  await press(page, "Why does Oregon have one for page?");
  await panel(page).locator("option:checked", { hasText: "Oregon" }).waitFor({ state: "attached" });
  await select(page, "Node in column 2", "São Paulo");
  await panel(page).locator("option:checked", { hasText: "São Paulo" }).waitFor({ state: "attached" });
  await look(page, "inside-columns");
});
