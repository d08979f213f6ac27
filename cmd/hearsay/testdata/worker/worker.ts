import version from "./version.txt";

let count = 0;

const routes: Record<string, (request: Request, env: any) => unknown> = {
  "/throw": () => { throw new Error("on purpose"); },
  "/log": () => console.error("%s\nlines", "two"),
  "/version": () => version,
  "/upload": (request) => (console.log("uploading"), request.text()),
  "/count": () => ++count,
  "/node": () => require("path").join("a", "b"),
  "/city": (request) => request.cf.city,
  "/url": (request) => request.url,
  "/var": (_, env) => env.GREETING,
  "/asset": async (_, env) => (await env.ASSETS.fetch("http://assets/page")).text(),
  "/get": (_, env) => env.KV.get("/a b+%"),
  "/refused": (_, env) => env.KV.put("k", "v", { expirationTtl: 1 }).catch((e) => e.message),
  "/cache": async () => {
    const hit = await caches.default.match("http://example.com/");
    await caches.default.put("http://example.com/", new Response("", { headers: { "Cache-Control": "max-age=3600" } }));
    return Boolean(hit);
  },
};

export default {
  fetch: async (request, env) => new Response(String(await routes[new URL(request.url).pathname](request, env))),
  scheduled: (event, env) => env.KV.put("/a b+%", event.cron),
};
