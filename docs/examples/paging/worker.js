import { Hono } from "hono";

const app = new Hono();

app.put("/:blog/:slug", async (c) => {
  await c.env.POSTS.put(`${c.req.param("blog")}/${c.req.param("slug")}`, await c.req.text());
  return c.text("saved");
});

app.get("/:blog", async (c) => {
  const page = await c.env.POSTS.list({ prefix: `${c.req.param("blog")}/`, limit: 2, cursor: c.req.query("cursor") });
  // A page may be empty and still not be the last one.
  return c.json({ posts: page.keys.map((key) => key.name), next: page.list_complete ? null : page.cursor });
});

export default app;
