// Tests the report's card "Watch a write spread".

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { button, directory, field, look, openReport, phone, press, sees } from "./harness.js";

const threeRegions = "topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 2}, {id: ap-northeast, nodes: 2}]}";
const fromAmerica = "workload: {weights: {us-east: 1}}";
const isolation = "faults: {at: 2s, for: 6s, do: net.isolate, on: ap-northeast}";

async function openCard(t, lines, options) {
  const file = join(await directory(t), "test.yaml");
  await writeFile(file, ["scenario: v1", "name: test", "time: 12s", ...lines].join("\n"));
  const page = await openReport(t, file, options);
  await page.locator("h1").waitFor();
  return page.locator("#spread");
}

const dots = (card, state) => card.locator(`.maps .${state}`).count();

test("a write waits at a partition, and the keyboard moves it on", async (t) => {
  const card = await openCard(t, [threeRegions, fromAmerica, isolation]);
  await sees(card, "The write from us-east is on 5 of 7 nodes. The others are in ap-northeast.");
  await sees(card, "Active: isolation on ap-northeast.");
  assert.deepEqual([await dots(card, "has"), await dots(card, "lacks")], [5, 2]);
  assert.deepEqual(await card.locator("text").allTextContents(), ["us-east", "eu-west", "ap-northeast"]);
  await look(card.page(), "spread");

  await field(card, "Time").press("End");
  await sees(card, /7 of 7 nodes. It took [5-7][.\d]* s/);
  await sees(card, "Ended: isolation on ap-northeast.");
  assert.equal(await button(card, "Play").count(), 0, "nothing plays under reduced motion");
  await button(card, "Step").press("Enter");
  await sees(card, "0 of 7 nodes");
  await field(card, "Write").press("Home");
  await field(card, "Time").press("End");
  await sees(card, /It took 7\d[.\d]* ms/); // half of the round trip of 149 ms
});

test("under a profile, the map says when readers see the write", async (t) => {
  const card = await openCard(t, [
    threeRegions,
    "vary: {profile: [fast, adversarial], readers: [0, 21]}",
    'store: {profile: "${profile}", bound: 4s}',
    "workload:",
    "  - {weights: {us-east: 1}, arrival: 1/s, keys: 20, mix: {put: 100%}}",
    '  - {sessions: "${readers}", arrival: 500/s, keys: 20, mix: {get: 100%}}',
  ]);
  await look(card.page(), "spread-profile");
  await field(card, "Time").press("End");
  const figure = (n) => card.locator("figure").nth(n);
  await sees(figure(1), /is on 7 of 7 nodes. It took 7\d[.\d]* ms/);
  await sees(figure(2), /It took 7\d[.\d]* ms. No other node read it, so this is only its arrival/);
  await sees(figure(3), /Readers on 7 of 7 nodes see the write from us-east. It took [1-4][.\d]* s/);
});

test("the card says if it is faster than the strategy", async (t) => {
  await sees(await openCard(t, [threeRegions, "store: {strategy: push-pull interval=5s}"]), /faster than the strategy alone/);
});

test("the replay runs to its end on a dark phone", async (t) => {
  const options = { ...phone, colorScheme: "dark", reducedMotion: "no-preference" };
  const card = await openCard(t, [threeRegions, fromAmerica, isolation], options);
  await look(card.page(), "spread-phone");
  await press(card, "Play");
  await sees(card, "7 of 7 nodes");
  await button(card, "Play").waitFor();
});

test("a lost write is the slowest, and a later node does not count", async (t) => {
  const card = await openCard(t, [
    "topology: {regions: [us-east, eu-west, ap-northeast, ap-south, sa-east]}",
    fromAmerica,
    "faults:",
    "  - {at: 2s, for: 7s, do: net.isolate, on: us-east}",
    "  - {at: 8s, for: 2s, do: proc.wipe, on: us-east}",
    "  - {at: 3s, do: member.join, on: sa-east}",
  ]);
  await field(card, "Time").press("End");
  await sees(card, "is on 0 of 4 nodes. The run ended without it");
  assert.equal(await dots(card, "absent"), 1);
});

test("the slowest write is chosen across the variants, and those without a map are counted", async (t) => {
  const lengths = Array.from({ length: 13 }, (_, i) => `${i / 4}s`);
  const fault = 'faults: {at: 5s, for: "${length}", do: net.isolate, on: ap-northeast}';
  const card = await openCard(t, [threeRegions, fromAmerica, `vary: {length: [${lengths}]}`, fault]);
  await sees(card, "Only 12 of the 13 variants have a map");
  await sees(card.locator("figure").first(), "7 of 7 nodes");
  await sees(card.locator("figure").last(), "5 of 7 nodes");
});

test("neighbouring regions have their names from the file, and hide none of each other's dots", async (t) => {
  const regions = "[{id: a, name: Frankfurt, at: [50, 8], nodes: 3}, {id: ams, nodes: 3}, {id: lon, nodes: 3}, us-west, tokyo]";
  const card = await openCard(t, [`topology: {regions: ${regions}}`]);
  await sees(card, "Frankfurt (a)");
  const boxes = await card.locator(".maps :is(.has, .lacks)").evaluateAll((all) => all.map((e) => e.getBoundingClientRect().toJSON()));
  const overlaps = (a) => boxes.some((b) => a !== b && Math.hypot(a.x - b.x, a.y - b.y) < 0.9 * a.width);
  assert.deepEqual([boxes.length, boxes.filter(overlaps).length], [11, 0]);
  await look(card.page(), "spread-neighbours");
});

test("regions without a location get no map", async (t) => {
  const card = await openCard(t, ["topology: {regions: [a, b]}", "network: {matrix_rtt_ms: {a-b: 50}}"]);
  assert.equal(await card.count(), 0);
});

/** Returns the size of a GIF, and the number of its frames and of its blue pixels in the first and the last. It runs in the page. */
async function inspect(base64) {
  const data = Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
  const decoder = new ImageDecoder({ data, type: "image/gif" });
  await decoder.tracks.ready;
  const { frameCount, repetitionCount } = decoder.tracks.selectedTrack;
  const blue = [];
  for (const frameIndex of [1, 0]) {
    const { image } = await decoder.decode({ frameIndex });
    const pen = new OffscreenCanvas(image.displayWidth, image.displayHeight).getContext("2d");
    pen.drawImage(image, 0, 0);
    const { data: pixels, width } = pen.getImageData(0, 0, image.displayWidth, image.displayHeight);
    const halves = [0, 0];
    for (let i = 0; i < pixels.length; i += 4) if (pixels[i + 2] - pixels[i] > 100) halves[Number((i / 4) % width > width / 2)]++;
    blue.push(halves);
  }
  return { frameCount, loops: repetitionCount === Infinity, blue };
}

test("a GIF has the whole replay on every map, and is made offline", async (t) => {
  const cut = 'faults: {at: 2s, for: "${cut}", do: net.isolate, on: ap-northeast}';
  const card = await openCard(t, [threeRegions, fromAmerica, "vary: {cut: [0s, 6s]}", cut], { offline: true });
  const [download] = await Promise.all([card.page().waitForEvent("download"), press(card, "Download as an animated GIF")]);
  await sees(card, "Downloading test.gif.");
  const gif = await card.page().evaluate(inspect, await readFile(await download.path(), "base64"));
  assert.deepEqual([gif.frameCount, gif.loops], [51, true]);
  const [first, last] = gif.blue;
  const sevenDots = 500; // pixels, at least
  for (const map of [0, 1]) assert(last[map] - first[map] > sevenDots, `map ${map} does not fill: ${gif.blue}`);
});
