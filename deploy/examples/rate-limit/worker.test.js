import assert from "node:assert/strict";
import test from "node:test";
import { tokyo, virginia } from "../regions.js";

async function assertLimit(path) {
  const answers = [];
  for (const region of [virginia, tokyo, virginia, tokyo]) answers.push(await region("GET", path));
  assert.deepEqual(answers, ["ok", "ok", "ok", 429]);
}

test("a counter in KV allows three requests", async () => {
  assert.equal(await tokyo("GET", "/kv/crawler/used"), 0);
  await assertLimit("/kv/crawler");
});

test("a counter in a Durable Object allows three requests", () => assertLimit("/object/crawler"));
