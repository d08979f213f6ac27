import { DurableObject } from "cloudflare:workers";
import { Hono } from "hono";

export class Revocation extends DurableObject {
  async revoke() {
    await this.ctx.storage.put("revoked", true);
  }
  async isRevoked() {
    return (await this.ctx.storage.get("revoked")) ?? false;
  }
}

const app = new Hono();
const key = (c) => `session:${c.req.header("Session")}`;

app.post("/login/:user", async (c) => {
  const token = crypto.randomUUID();
  await c.env.SESSIONS.put(`session:${token}`, c.req.param("user"), { expirationTtl: 3600 });
  return c.text(token);
});

app.post("/logout", async (c) => {
  await c.env.REVOCATIONS.getByName(key(c)).revoke();
  await c.env.SESSIONS.delete(key(c));
  return c.text("logged out");
});

app.get("/me", async (c) => {
  const user = await c.env.SESSIONS.get(key(c));
  return user ? c.text(user) : c.text("not logged in", 401);
});

// A payment is worth the trip to the one place that knows.
app.post("/pay", async (c) => {
  const valid = (await c.env.SESSIONS.get(key(c))) && !(await c.env.REVOCATIONS.getByName(key(c)).isRevoked());
  return valid ? c.text("paid") : c.text("not logged in", 401);
});

export default app;
