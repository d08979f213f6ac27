import { Hono } from "hono";

const app = new Hono();

async function refresh(env) {
  const report = `report ${crypto.randomUUID()}`; // stands for slow work
  await env.CACHE.put("report", report, { metadata: { madeAt: Date.now() } }).catch(console.warn);
  return report;
}

app.get("/report", async (c) => {
  const maxAgeSeconds = Number(c.req.query("max-age") ?? 600);
  const { value, metadata } = await c.env.CACHE.getWithMetadata("report");
  if (value === null) return c.text(await refresh(c.env));
  if (Date.now() - metadata.madeAt >= maxAgeSeconds * 1000) c.executionCtx.waitUntil(refresh(c.env));
  return c.text(value);
});

export default app;
