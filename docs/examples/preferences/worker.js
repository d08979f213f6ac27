import { Hono } from "hono";

const app = new Hono();
const readDocument = async (c) => (await c.env.PREFERENCES.get(`document:${c.req.param("user")}`, "json")) ?? {};

app.get("/document/:user", async (c) => c.json(await readDocument(c)));

app.patch("/document/:user", async (c) => {
  const merged = { ...(await readDocument(c)), ...(await c.req.json()) };
  await c.env.PREFERENCES.put(`document:${c.req.param("user")}`, JSON.stringify(merged));
  return c.text("saved");
});

// The value is in the metadata, so one list returns all preferences of a user.
app.put("/fields/:user/:name", async (c) => {
  await c.env.PREFERENCES.put(`field:${c.req.param("user")}:${c.req.param("name")}`, "", { metadata: await c.req.json() });
  return c.text("saved");
});

app.get("/fields/:user", async (c) => {
  const prefix = `field:${c.req.param("user")}:`;
  const { keys } = await c.env.PREFERENCES.list({ prefix });
  const wanted = keys.filter((key) => key.metadata.group === c.req.query("group"));
  return c.json(Object.fromEntries(wanted.map((key) => [key.name.slice(prefix.length), key.metadata.value])));
});

export default app;
