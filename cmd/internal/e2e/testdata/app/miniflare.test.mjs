// Tests for node:test and Miniflare's own API. Those whose names begin with "stale" must fail with lag, and no others.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import * as miniflare from "miniflare";

function start(t) {
  const script = readFileSync("routes.js", "utf8").replace("export async", "async") + "export default { fetch: routes };";
  const options = { modules: true, script, compatibilityDate: "2024-05-12", cf: false, kvNamespaces: ["KV"] };
  const mf = new miniflare.Miniflare(miniflare.convertV4MiniflareOptions?.(options) ?? options);
  t.after(() => mf.dispose());
  return [mf, async (path) => (await mf.dispatchFetch(`http://app${path}`)).text()];
}

test("stale", async (t) => {
  const [, ask] = start(t);
  await ask("/put/key/new");
  assert.equal(await ask("/get/key"), "new");
});

test("a new instance, a seed and an assertion", async (t) => {
  const [mf, ask] = start(t), kv = await mf.getKVNamespace("KV");
  await kv.put("seed", "sown");
  assert.deepEqual([await ask("/get/key"), await ask("/get/seed")], ["null", "sown"]);
  await ask("/put/key/new");
  assert.equal(await kv.get("key"), "new");
});
