import { Hono } from "hono";

const app = new Hono();

// The parameter "revision" stands for the state of a database.
async function cachedPage(c, key) {
  let page = await c.env.PAGES.get(key);
  if (page === null) {
    page = `revision ${c.req.query("revision")}`;
    await c.env.PAGES.put(key, page, { expirationTtl: 3600 }).catch(console.warn);
  }
  return c.text(page);
}

app.get("/purged/:page", (c) => cachedPage(c, c.req.param("page")));

app.delete("/purged/:page", async (c) => {
  await c.env.PAGES.delete(c.req.param("page"));
  return c.text("purged");
});

app.get("/versioned/:page", (c) => cachedPage(c, `${c.req.param("page")}@${c.req.query("revision")}`));

export default app;
