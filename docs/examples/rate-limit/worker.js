import { DurableObject } from "cloudflare:workers";
import { Hono } from "hono";

const LIMIT = 3;
const WINDOW_SECONDS = 600;

export class Counter extends DurableObject {
  async increment() {
    const count = ((await this.ctx.storage.get("count")) ?? 0) + 1;
    await this.ctx.storage.put("count", count);
    if (count === 1) await this.ctx.storage.setAlarm(Date.now() + WINDOW_SECONDS * 1000);
    return count;
  }
  async alarm() {
    await this.ctx.storage.deleteAll();
  }
}

const app = new Hono();

app.get("/kv/:client", async (c) => {
  const count = Number(await c.env.COUNTS.get(c.req.param("client"))) + 1;
  if (count > LIMIT) return c.text("slow down", 429);
  await c.env.COUNTS.put(c.req.param("client"), String(count), { expirationTtl: WINDOW_SECONDS });
  return c.text("ok");
});

app.get("/kv/:client/used", async (c) => c.json(Number(await c.env.COUNTS.get(c.req.param("client")))));

app.get("/object/:client", async (c) => {
  const count = await c.env.COUNTERS.getByName(c.req.param("client")).increment();
  return count > LIMIT ? c.text("slow down", 429) : c.text("ok");
});

export default app;
