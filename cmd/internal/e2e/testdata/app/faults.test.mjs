// Tests for --faults. Each makes one KV call, unless that fails.
import assert from "node:assert/strict";
import test from "node:test";

const ask = async (path) => (await fetch(process.env.WORKER_URL + path)).text();

test("retries", async () => assert.equal(await ask("/put-with-retry/a"), "stored"));
test("does not retry", async () => assert.equal(await ask("/put-briefly/b"), "stored"));
