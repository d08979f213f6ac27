// Tests for Jest and Mocha. The one named "stale" must fail with lag, and no other.
const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { Miniflare, convertV4MiniflareOptions } = require("miniflare");

describe("group", () => {
  let mf;
  const ask = async (path) => (await mf.dispatchFetch(`http://app${path}`)).text();
  beforeEach(() => {
    const script = readFileSync("routes.js", "utf8").replace("export async", "async") + "export default { fetch: routes };";
    mf = new Miniflare(convertV4MiniflareOptions({ modules: true, script, compatibilityDate: "2024-05-12", cf: false, kvNamespaces: ["KV"] }));
  });
  afterEach(() => mf.dispose());

  for (const name of ["stale", "settled"]) {
    it(name, async () => {
      await ask("/put/key/new");
      if (name === "settled") await globalThis.hearsay.settle();
      assert.equal(await ask("/get/key"), "new");
    });
  }
});
