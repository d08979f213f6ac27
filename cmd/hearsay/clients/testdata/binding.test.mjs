import { env } from "cloudflare:workers";
import { expect, test } from "vitest";

test("every call of a binding", async () => {
  await env.KV.put("text", "grüße", { metadata: { n: 1 } });
  await env.KV.put("deleted", "v");
  await env.KV.delete("deleted");
  expect(await env.KV.getWithMetadata("text")).toMatchObject({ value: "grüße", metadata: { n: 1 } });
  expect(Object.fromEntries(await env.KV.get(["text", "deleted"]))).toEqual({ text: "grüße", deleted: null });
  expect((await env.KV.list()).keys).toEqual([{ name: "text", metadata: { n: 1 } }]);
});
