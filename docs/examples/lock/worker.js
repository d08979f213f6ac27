import { DurableObject } from "cloudflare:workers";
import { Hono } from "hono";

const LEASE_SECONDS = 600;

export class Lock extends DurableObject {
  async acquire() {
    if (((await this.ctx.storage.get("until")) ?? 0) > Date.now()) return false;
    await this.ctx.storage.put("until", Date.now() + LEASE_SECONDS * 1000);
    return true;
  }
}

const app = new Hono();

app.post("/kv/:job", async (c) => {
  if (await c.env.LOCKS.get(c.req.param("job"))) return c.text("taken", 409);
  await c.env.LOCKS.put(c.req.param("job"), "held", { expirationTtl: LEASE_SECONDS });
  return c.text("acquired");
});

app.post("/object/:job", async (c) => {
  const acquired = await c.env.LOCK_OBJECTS.getByName(c.req.param("job")).acquire();
  return acquired ? c.text("acquired") : c.text("taken", 409);
});

export default app;
