// Twenty equal tests of a Worker whose KV calls overlap. A logout that does not find its session yet leaves it alive.
import assert from "node:assert/strict";
import test from "node:test";
import * as miniflare from "miniflare";

async function fetch(request, { KV }, context) {
  const [, action, id] = new URL(request.url).pathname.split("/");
  if (action === "login") {
    const buffer = new Uint8Array(1);
    const devices = ["phone", "laptop"].map((name, i) => KV.put(`device:${id}:${name}`, buffer.fill(48 + i)));
    await Promise.all([KV.put(`session:${id}`, "valid"), ...devices]);
    context.waitUntil(KV.get(`visits:${id}`).then((visits) => KV.put(`visits:${id}`, `${Number(visits) + 1}`)));
    return new Response((await Promise.all([KV.get(`device:${id}:phone`), KV.get(`device:${id}:laptop`)])).join());
  }
  const [session, , { keys }] = await Promise.all([
    KV.get(`session:${id}`),
    KV.get(`profile:${id}`),
    KV.list({ prefix: `device:${id}:` }),
  ]);
  await Promise.all([session && KV.delete(`session:${id}`), ...keys.map((key) => KV.delete(key.name))]);
  return new Response(await KV.get(`visits:${id}`));
}

const options = { modules: true, script: `export default { fetch: ${fetch} }`, compatibilityDate: "2024-05-12", cf: false, kvNamespaces: ["KV"] };
const mf = new miniflare.Miniflare(miniflare.convertV4MiniflareOptions(options));
const post = async (path) => (await mf.dispatchFetch(`http://app${path}`, { method: "POST" })).text();
test.after(() => mf.dispose());

for (let id = 100; id < 120; id++) {
  test(`logout ${id}`, async () => {
    assert.equal(await post(`/login/${id}`), "0,1");
    assert.equal(await post(`/logout/${id}`), "1");
  });
}
