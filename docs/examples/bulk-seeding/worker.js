import { Hono } from "hono";

const app = new Hono();

// One request may make 1,000 operations. Larger sets need 'wrangler kv bulk put'.
app.put("/:release", async (c) => {
  const items = Object.entries(await c.req.json());
  await Promise.all(items.map(([id, name]) => c.env.CATALOG.put(`${c.req.param("release")}:${id}`, name)));
  return c.text("seeded");
});

// One bulk read takes up to 100 keys.
app.get("/:release", async (c) => {
  const keys = c.req.query("ids").split(",").map((id) => `${c.req.param("release")}:${id}`);
  const found = await c.env.CATALOG.get(keys);
  return c.json(keys.map((key) => found.get(key)));
});

export default app;
