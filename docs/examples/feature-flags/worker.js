import { Hono } from "hono";

const app = new Hono();

// All flags of a service share one key, so that no region sees half of a change.
app.put("/flags/:service", async (c) => {
  await c.env.FLAGS.put(c.req.param("service"), JSON.stringify(await c.req.json()));
  return c.text("saved");
});

app.get("/flags/:service", async (c) => c.json((await c.env.FLAGS.get(c.req.param("service"), "json")) ?? {}));

export default app;
