// The parts that only the chapter "How it works" has: the pictures, the slider, the what-if, the paper and the code.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { field, legible, look, phone, press, root, sees, visit } from "./harness.js";

const cells = (page, heading) =>
  page
    .locator(".conclusion")
    .getByRole("row")
    .filter({ has: page.getByRole("rowheader", { name: heading, exact: true }) })
    .getByRole("cell");

test("the slider works by keyboard, and keeps the figures of each setting", async (t) => {
  const page = await visit(t, "#two-clocks");
  await press(page, "Monday, Ann’s proposal");
  await sees(page, "The what-if is only a calculation.");
  assert.deepEqual(await cells(page, "Later").allTextContents(), ["“Friday”", "“Friday”", "“Monday”"]);

  await press(page, "Try other settings");
  const slider = field(page, "The scene");
  await sees(page, "the counter stays 0");
  assert.deepEqual(await cells(page, "Later").allTextContents(), ["“Friday”", "“Friday”", "“Friday”"]);
  assert.deepEqual(await page.locator(".tried tbody td:first-of-type").allTextContents(), ["220\u00a0ms", "0\u00a0ms"]);
  await look(page, "slider");

  // The first setting stays on the slider, instead of asking the first question again.
  await slider.press("Home");
  await sees(page, "This is a hybrid logical clock.");
  assert.equal(await slider.getAttribute("aria-valuetext"), "Skew of 400 ms");
  await slider.press("End");
  await press(page, "One last question");
  await press(page, "Friday, Ben’s reply");

  await page.getByRole("link", { name: "Logical Physical Clocks" }).waitFor();
  await press(page, "See the real code");
  const code = await page.locator(".excerpt:focus pre").textContent();
  assert.match(code, /^\/\/ Now returns.*\nfunc \(c \*HLC\) Now\(.*\n}$/s);
  assert(readFileSync(join(root, "clock/hlc.go"), "utf8").includes(code));
  await look(page, "code");
});

const picture = (page) => page.locator(".picture");
const words = async (page) => (await picture(page).innerText()).replace(/\s+/g, " ");

// For each lesson, what its picture shows at the decisive moment, and must not show before the guess.
const points = {
  "pass-it-on": /\b([4-9]|1\d) by push/,
  "the-lost-message": /status: “I have \[2,4,3\]”.* Tokyo’s version vector \[1,4,3\] .* Virginia #1 ?gap 1/,
  "two-clocks": /Friday wins Frankfurt’s wall clock 200 ms Timestamp \(420, \d\)/,
  "the-deleted-post": /Tokyo collected .* every node ✓ yes .* 4 s old ✓ yes/,
  "no-news": /stale by at most \d{3} ms/,
};

for (const [id, point] of Object.entries(points)) {
  test(`the picture of ${id} makes its point, but only after the guess`, async (t) => {
    const page = await visit(t, `#${id}`);
    await page.locator("[aria-busy=false] .picture > *").waitFor();
    assert.doesNotMatch(await words(page), point);
    assert.equal(await picture(page).locator("polyline, .mark").count(), 0);

    await page.locator(".choices button").first().click();
    await page.locator(".caption.decisive").waitFor();
    assert.match(await words(page), point);
    await look(page, `picture-${id}`);
    await page.setViewportSize(phone.viewport);
    await legible(page, `picture-${id}-phone`, picture(page));
  });
}

test("the curve, the nodes and the arrows agree on how a rumour has spread", async (t) => {
  const page = await visit(t, "#pass-it-on?setting=fanout-2");
  await page.locator(".caption.decisive").waitFor();
  await press(page, "To the end");
  const [pushed, fetched, duplicates] = (await picture(page).locator(".key b").allTextContents()).map(Number);
  assert.equal(pushed + fetched, 20);
  assert.equal(await picture(page).locator(".peer .pushed").count(), pushed);
  assert(duplicates > 0);
  assert.equal(await page.locator(".spacetime .write .duplicate").count(), duplicates);
});

test("the sum in the picture is the bound that the node has stated", async (t) => {
  const page = await visit(t, "#no-news?setting=writing");
  const [, age, stated] = (await page.locator(".caption.decisive").innerText()).match(/until (\d+) ms ago.*at most (\d+) ms/);
  assert.match(await words(page), new RegExp(`Tokyo ${age} ms The oldest ${age} ms .* 500 ms = stale by at most ${stated} ms`));
});
