import assert from "node:assert/strict";
import test from "node:test";
import { dublin, tokyo, virginia } from "../regions.js";

test("a lock in KV has one holder", async () => {
  assert.equal(await virginia("POST", "/kv/invoices"), "acquired");
  assert.equal(await tokyo("POST", "/kv/invoices"), 409);
});

test("a lock in a Durable Object has one holder", async () => {
  const answers = await Promise.all([virginia, dublin, tokyo].map((region) => region("POST", "/object/invoices")));
  assert.deepEqual(answers.sort(), [409, 409, "acquired"]);
});
