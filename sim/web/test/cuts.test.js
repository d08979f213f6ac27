// Tests the crosses of the map by their geometry, because a browser test cannot see what is on a canvas.

import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { runnerImport } from "vite";
import places from "../../../node/wan/latency/regions.json" with { type: "json" };

const load = async (name) => (await runnerImport(join(import.meta.dirname, "../src/map", name))).module;
const { along, arrange, distance, nearest } = await load("layout.ts");
const { placeCuts, routeToCross } = await load("cuts.ts");

const screens = [
  { map: { width: 792, height: 516 }, card: { width: 143, height: 86 }, pinGap: 40 },
  { map: { width: 1000, height: 280 }, card: { width: 150, height: 90 }, pinGap: 30 },
  { map: { width: 343, height: 350 }, card: { width: 102, height: 62 }, pinGap: 20 },
];

/** The pixels that the middle of a cross must keep from the top of the map and from a card, so that all of it is visible. */
const edgeGap = 6;
const cardGap = 7;

function planOf(count, { map, card }) {
  const regions = places.slice(0, count).map((p) => p.name);
  return arrange(regions, Array(count).fill(card), map, []);
}

const linksOf = (pin, { pins }) =>
  pins
    .filter((p) => p !== pin)
    .flatMap((p) => [
      { from: pin, to: p },
      { from: p, to: pin },
    ]);

test("each link of an isolated region has one cross, clear of cards and other pins, where its messages end", () => {
  for (const screen of screens) {
    for (let count = 2; count <= 6; count++) {
      const plan = planOf(count, screen);
      for (const [i, pin] of plan.pins.entries()) {
        const name = `${places[i].name} of ${count} regions at ${screen.map.width} px`;
        const cuts = placeCuts(linksOf(pin, plan), plan);
        assert.equal(cuts.length, count - 1, name);
        for (const { from, to, share } of cuts) {
          const cross = along(from, to, share);
          assert(cross.y >= edgeGap, `${name}: a cross is off the map`);
          const fromCards = Math.min(...plan.slots.map((slot) => distance(cross, nearest(slot, cross))));
          assert(fromCards >= cardGap, `${name}: a cross is behind a card`);
          const fromPins = Math.min(...plan.pins.filter((p) => p !== from && p !== to).map((p) => distance(cross, p)));
          assert(fromPins >= screen.pinGap, `${name}: a cross is beside the pin of another region`);
          for (const [sender, receiver] of [
            [from, to],
            [to, from],
          ]) {
            const route = routeToCross(sender, receiver, plan, cuts);
            assert(distance(route(0), sender) + distance(route(1), cross) < 0.01, `${name}: a message misses the cross`);
          }
        }
      }
    }
  }
});

test("the crosses are nearer to the region that is cut off than to any other", () => {
  const plan = planOf(5, screens[0]);
  const pin = plan.pins[places.findIndex((p) => p.name === "ap-northeast")];
  for (const { from, to, share } of placeCuts(linksOf(pin, plan), plan)) {
    const cross = along(from, to, share);
    assert(plan.pins.every((other) => distance(cross, other) >= distance(cross, pin)));
  }
});

test("a cut in one direction keeps that direction", () => {
  const plan = planOf(2, screens[0]);
  for (const [from, to] of [plan.pins, plan.pins.toReversed()]) {
    const [{ share, ...cut }] = placeCuts([{ from, to }], plan);
    assert.deepEqual(cut, { from, to, oneWay: true });
    assert(share > 0.5, "the cross is not near the receiver");
  }
});
