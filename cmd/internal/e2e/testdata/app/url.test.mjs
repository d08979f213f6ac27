// Tests that fetch WORKER_URL. TestWorkerReports has the verdict that each must get.
import assert from "node:assert/strict";
import test from "node:test";

const at = (url) => async (path) => (await fetch(url + path)).text();
const ask = at(process.env.WORKER_URL), [virginia, dublin] = process.env.WORKER_URLS.split(",").map(at);
const settle = () => ask("/cdn-cgi/hearsay/settle");

test("new key", async () => {
  await ask("/put/token/valid");
  for (let i = 0; i < 5; i++) await ask("/ping");
  assert.equal(await ask("/get/token"), "valid");
});

test("sliding session", async () => {
  await virginia("/put/session/user");
  await settle();
  await dublin("/get/session");
  await virginia("/delete/session");
  await dublin("/refresh/session");
  await settle();
  assert.equal(await virginia("/get/session"), "null");
});

test("lost update", async () => {
  await ask("/append/letters/a");
  await ask("/append/letters/b");
  await settle();
  assert.equal(await ask("/get/letters"), "ab");
});

test("blind writes", async () => {
  await virginia("/put/color/red");
  await dublin("/put/color/blue");
  await settle();
  assert.equal(await ask("/get/color"), "blue");
});

test("own list", async () => {
  await virginia("/put/grant/yes");
  assert.equal(await virginia("/get/grant"), "yes");
  assert.equal(await virginia("/list/grant"), "grant");
});

test("signing keys", async () => assert.equal(await ask("/ensure/signing"), "1"));

test("long cache", async () => {
  await dublin("/get-cached/asset");
  await virginia("/put/asset/body");
  await settle();
  assert.equal(await dublin("/get-cached/asset"), "body");
});

test("expiry", async () => {
  await ask("/put-briefly/code");
  await settle();
  await settle();
  assert.equal(await ask("/get/code"), "null");
});

test("long values", async () => {
  await ask("/put-profile/user:1/admin");
  await settle();
  await ask("/put-profile/user:1/guest");
  assert.match(await ask("/get/user:1"), /guest/);
});

test("background writes", async () => {
  await Promise.all(["a", "b", "c"].map((value) => ask(`/put-later/used/${value}`)));
  while ((await ask("/get/used")) === "null") await settle();
});

test("object", async () => {
  await ask("/object/put/owned/mine");
  assert.equal(await ask("/object/get/owned"), "mine");
});

test("too many operations", async () => assert.equal(await ask("/read-many/51"), "done"));

test("quota", async () => {
  await ask("/put/doomed/x");
  await ask("/delete/doomed");
  assert.equal(await ask("/delete/doomed"), "KV delete() limit exceeded for the day.");
});
