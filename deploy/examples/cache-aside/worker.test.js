import assert from "node:assert/strict";
import test from "node:test";
import { tokyo, virginia } from "../regions.js";

test("every region answers correctly, from the cache or the origin", async () => {
  assert.deepEqual(await virginia("GET", "/products/1"), { product: "product 1", from: "origin" });
  assert.deepEqual(await virginia("GET", "/products/1"), { product: "product 1", from: "cache" });
  assert.equal((await tokyo("GET", "/products/1")).product, "product 1");
});

test("a key that was missing appears once it is written", async () => {
  assert.equal(await tokyo("GET", "/cached/2"), false);
  await virginia("GET", "/products/2");
  assert.equal(await tokyo("GET", "/cached/2"), true);
});
