// A test that calls the handler of an ES module in Node.js, for runs with a loader.
import assert from "node:assert/strict";
import test from "node:test";
import { getPlatformProxy } from "wrangler";
import worker from "./typed.ts";

test("stale", async (t) => {
  const { env, dispose } = await getPlatformProxy({ persist: false });
  t.after(dispose);
  const ask = async (path) => (await worker.fetch(new Request(`http://app${path}`), env)).text();
  await ask("/put/key/new");
  assert.equal(await ask("/get/key"), "new");
});
