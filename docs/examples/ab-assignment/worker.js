import { Hono } from "hono";

// A bucket is a number from 0 to 1. The users below 0.5 see variant A.
const app = new Hono();
const assignment = (bucket) => ({ bucket, variant: bucket < 0.5 ? "A" : "B" });

app.get("/stored/:user", async (c) => {
  let bucket = await c.env.BUCKETS.get(c.req.param("user"), "json");
  if (bucket === null) {
    bucket = Math.random();
    await c.env.BUCKETS.put(c.req.param("user"), JSON.stringify(bucket));
  }
  return c.json(assignment(bucket));
});

app.get("/hashed/:user", async (c) => {
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(`checkout:${c.req.param("user")}`));
  return c.json(assignment(new DataView(hash).getUint32(0) / 2 ** 32));
});

export default app;
