import { Hono } from "hono";

const app = new Hono();

// This stands for a slow query.
const load = async (id) => `product ${id}`;

app.get("/products/:id", async (c) => {
  const id = c.req.param("id");
  const cached = await c.env.CACHE.get(id);
  if (cached !== null) return c.json({ product: cached, from: "cache" });
  const product = await load(id);
  // Another region may have filled the key in this second. Its 429 must not fail the request.
  await c.env.CACHE.put(id, product, { expirationTtl: 300 }).catch(console.warn);
  return c.json({ product, from: "origin" });
});

app.get("/cached/:id", async (c) => c.json((await c.env.CACHE.get(c.req.param("id"))) !== null));

export default app;
