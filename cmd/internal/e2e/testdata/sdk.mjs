// Makes every KV call of the npm package cloudflare.
import assert from "node:assert/strict";
import Cloudflare, { toFile } from "cloudflare";
import { VERSION } from "cloudflare/version";

const client = new Cloudflare({ maxRetries: 0 });
const { namespaces } = client.kv;
const { keys, values, metadata } = namespaces;

async function all(pages) {
  const items = [];
  for await (const item of pages) items.push(item);
  return items;
}
const refused = (call, status, code) => assert.rejects(call, (e) => e.status === status && e.errors[0].code === code);

assert.equal((await client.user.tokens.verify()).status, "active");
assert.equal((await client.user.get()).id, "local");
const [{ id: account_id }] = await all(client.accounts.list());
assert.equal((await all(client.memberships.list()))[0].account.id, account_id);

const { id } = await namespaces.create({ account_id, title: "npm" });
await refused(namespaces.create({ account_id, title: "npm" }), 400, 10014);
await namespaces.update(id, { account_id, title: "npm sdk" });
assert.equal((await namespaces.get(id, { account_id })).title, "npm sdk");
assert.ok((await all(namespaces.list({ account_id, per_page: 100 }))).some((ns) => ns.id === id));

// Version 5 takes the namespace as an argument of its own, and does not escape keys.
const at = (key, params) =>
  VERSION.startsWith("5.") ? [id, encodeURIComponent(key), { account_id, ...params }] : [key, { account_id, namespace_id: id, ...params }];
const key = "a/b c?é%";
const expiration = 2 ** 31 - 1;
await values.update(...at(key, { value: "grüße", metadata: '{"n":1}', expiration }));
assert.equal(await (await values.get(...at(key))).text(), "grüße");
assert.deepEqual(await metadata.get(...at(key)), { n: 1 });
assert.deepEqual(await all(keys.list(id, { account_id })), [{ name: key, expiration, metadata: { n: 1 } }]);
const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
await values.update(...at(key, { value: await toFile(bytes, "bytes") }));
assert.deepEqual(new Uint8Array(await (await values.get(...at(key))).arrayBuffer()), bytes);
await refused(values.update(...at(key, { value: "v", expiration_ttl: 59 })), 400, 10034);
await values.delete(...at(key));
await refused(values.get(...at(key)), 404, 10009);

const names = Array.from({ length: 25 }, (_, i) => `k${10 + i}`);
const listed = async () => (await all(keys.list(id, { account_id, prefix: "k", limit: 10 }))).map((k) => k.name);
for (const bulk of [namespaces, keys]) {
  const done = { successful_key_count: names.length, unsuccessful_keys: [] };
  assert.deepEqual(await bulk.bulkUpdate(id, { account_id, body: names.map((key) => ({ key, value: "[1]", metadata: 2 })) }), done);
  assert.deepEqual(await listed(), names);
  assert.deepEqual(await bulk.bulkGet(id, { account_id, keys: ["k10", "absent"], type: "json", withMetadata: true }), {
    values: { k10: { value: [1], metadata: 2 }, absent: null },
  });
  assert.deepEqual(await bulk.bulkDelete(id, { account_id, body: names }), done);
  assert.deepEqual(await listed(), []);
}

await namespaces.delete(id, { account_id });
await refused(namespaces.get(id, { account_id }), 404, 10013);
