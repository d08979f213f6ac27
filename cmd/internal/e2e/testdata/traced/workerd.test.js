import { env, SELF } from "cloudflare:test";
import { expect, test, vi } from "vitest";

test("pays", async () => {
  const mock = vi.spyOn(globalThis, "fetch").mockImplementation(async () => new Response());
  expect(await (await SELF.fetch("http://app/pay")).text()).toBe("paid");
  expect(fetch).toHaveBeenCalledOnce();
  expect(mock).toHaveBeenCalledWith("http://127.0.0.1:1/charge", { method: "post" });
  await env.KV.get("done");
});

test.runIf(env.API)("calls and mocks an RPC method", async () => {
  expect(await env.API.read(1)).toBe(1);
  vi.spyOn(env.API, "read").mockResolvedValue("mocked");
  expect(await env.API.read()).toBe("mocked");
});
