// A test for both node:test and Vitest.
import { getPlatformProxy } from "wrangler";
import handler from "./handler.js";

const { test } = process.env.VITEST ? await import("vitest") : await import("node:test");

test("pays", async () => {
  const { env, dispose } = await getPlatformProxy({ persist: false });
  try {
    const background = [];
    await handler.fetch(new Request("http://app/pay"), env, { waitUntil: (promise) => background.push(promise) });
    await Promise.all(background);
  } finally {
    await dispose();
  }
});
