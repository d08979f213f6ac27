// Tests for Vitest in Node.js. Those whose names begin with "stale" must fail with lag, and no others.
import { rmSync } from "node:fs";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createTestHarness, getPlatformProxy } from "wrangler";
import { app } from "./hono.js";

describe("harness", () => {
  const harness = createTestHarness({ workers: [{ configPath: "./wrangler.toml" }] });
  const ask = async (path) => (await harness.fetch(path)).text();
  beforeAll(() => harness.listen());
  afterEach(() => harness.reset());
  afterAll(() => harness.close());

  test("stale", async () => {
    await ask("/put/key/new");
    expect(await ask("/get/key")).toBe("new");
  });
  test("reset, seeded and settled", async () => {
    await (await harness.getWorker().getEnv()).KV.put("seed", "sown");
    expect([await ask("/get/key"), await ask("/get/seed")]).toEqual(["null", "sown"]);
    await ask("/put/key/new");
    await globalThis.hearsay.settle();
    expect(await ask("/get/key")).toBe("new");
  });
});

test("local state is empty after it is deleted", async () => {
  for (let i = 0; i < 2; i++) {
    rmSync(".wrangler/state", { recursive: true, force: true });
    const { env, dispose } = await getPlatformProxy();
    const before = await env.KV.get("key");
    await env.KV.put("key", "new").finally(dispose);
    expect(before).toBe(null);
  }
});

test("stale with the bindings of getPlatformProxy", async ({ onTestFinished }) => {
  const { env, dispose } = await getPlatformProxy({ persist: false });
  onTestFinished(dispose);
  await app.request("/put/key/new", undefined, env);
  expect(await (await app.request("/get/key", undefined, env)).text()).toBe("new");
});
