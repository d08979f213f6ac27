// Workers that need their KV calls to overlap with something else.
import assert from "node:assert/strict";
import test from "node:test";
import * as miniflare from "miniflare";

class Settings {
  constructor(state, env) {
    Object.assign(this, { state, env });
  }
  async fetch() {
    this.state.waitUntil(this.env.KV.put("last-seen", "now"));
    return new Response(`${await this.state.blockConcurrencyWhile(() => this.env.KV.get("settings"))}`);
  }
}

async function fetch(request, { KV, SETTINGS }, context) {
  const { pathname } = new URL(request.url);
  if (pathname === "/settings") return SETTINGS.get(SETTINGS.idFromName("all")).fetch(request);
  if (pathname === "/cancel") await KV.put("cancelled", "yes");
  if (pathname === "/start") context.waitUntil((async () => { while (!(await KV.get("cancelled"))); })());
  return new Response("ok");
}

const mf = new miniflare.Miniflare(miniflare.convertV4MiniflareOptions({
  modules: true,
  script: `export ${Settings}; export default { fetch: ${fetch} }`,
  compatibilityDate: "2024-05-12",
  cf: false,
  kvNamespaces: ["KV"],
  durableObjects: { SETTINGS: "Settings" },
}));
const post = async (path) => (await mf.dispatchFetch(`http://app${path}`, { method: "POST" })).text();
test.after(() => mf.dispose());

test("a Durable Object reads while it holds up its earlier write", async () => assert.equal(await post("/settings"), "null"));

test("a job runs until it is cancelled", async () => {
  assert.equal(await post("/start"), "ok");
  assert.equal(await post("/cancel"), "ok");
});
