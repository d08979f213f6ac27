import { Hono } from "hono";

const app = new Hono<{ Bindings: { SESSIONS: KVNamespace } }>();

// A real Worker checks a password first.
app.post("/login/:user", async (c) => {
  const token = crypto.randomUUID();
  await c.env.SESSIONS.put(`session:${token}`, c.req.param("user"), { expirationTtl: 3600 });
  return c.text(token);
});

app.get("/me", async (c) => {
  const user = await c.env.SESSIONS.get(`session:${c.req.header("Session")}`);
  return user ? c.text(user) : c.text("not logged in", 401);
});

export default app;
