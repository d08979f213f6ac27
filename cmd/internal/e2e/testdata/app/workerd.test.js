// Tests for Vitest in workerd. Those whose names begin with "stale" must fail with lag, also
// when they are retried, and no others.
import * as runner from "cloudflare:test";
import { Hono } from "hono";
import { createFactory } from "hono/factory";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { app, onRequest } from "./hono.js";
import worker from "./index.js";
import { routes } from "./routes.js";

const { env, SELF } = runner;
const ways = {
  self: (request) => SELF.fetch(request),
  direct: (request) => worker.fetch(request, env, runner.createExecutionContext()),
  hono: (request) => app.request(request, undefined, env),
  pages: (request) => onRequest({ request, env }),
};

// The old pool undoes the writes of each test by itself.
afterEach(() => runner.reset?.());
beforeEach(async () => {
  expect((await env.KV.list()).keys).toEqual([]);
  await env.KV.put("seed", "first");
  await env.KV.put("seed", "sown");
});

for (const [name, send] of Object.entries(ways)) {
  const ask = async (path, headers) => (await send(new Request(`http://app${path}`, { headers }))).text();
  describe(name, () => {
    test("seeds, own writes and assertions", async () => {
      expect(await ask("/get/seed")).toBe("sown");
      expect(await ask("/put/key/new")).toBe("new");
      expect(await env.KV.get("key")).toBe("new");
    });
    test("stale", async () => {
      await ask("/put/key/new");
      expect(await ask("/get/key")).toBe("new");
    });
    test("settled", async () => {
      await ask("/put/key/new");
      await (name === "hono" ? globalThis.hearsay.settle() : ask("/cdn-cgi/hearsay/settle"));
      expect(await ask("/get/key")).toBe("new");
    });
    test("one region", async () => {
      await ask("/put/key/new", { "Hearsay-Region": "eu-west" });
      expect(await ask("/get/key", { "Hearsay-Region": "eu-west" })).toBe("new");
    });
  });
}

const builders = { new: () => new Hono(), basePath: () => new Hono().basePath("/"), factory: () => createFactory().createApp() };
for (const [name, build] of Object.entries(builders)) {
  test(`stale with ${name}`, async () => {
    const built = build().all("*", (c) => routes(c.req.raw, env));
    await built.request("/put/key/new");
    expect(await (await built.request("/get/key")).text()).toBe("new");
  });
}

const ask = async (path) => (await SELF.fetch(`http://app${path}`)).text();

test("stale in a Durable Object", async () => {
  await ask("/put/key/new");
  expect(await ask("/object/get/key")).toBe("new");
});

test("namesake", () => ask("/get/seed"));
test("namesake", async () => {
  await env.KV.put("key", "new");
  expect(await env.KV.get("key")).toBe("new");
});

test("a replaced binding", async () => {
  const { KV } = env;
  env.KV = { get: async () => "mocked" };
  await ask("/ping").finally(() => (env.KV = KV));
  expect(await ask("/get/seed")).toBe("sown");
});
