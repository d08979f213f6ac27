// A Worker with users in D1, and their sessions in KV.
export default {
  async fetch(request, { DB, KV }) {
    const [, route, name] = new URL(request.url).pathname.split("/");
    if (route === "signup") {
      const { meta } = await DB.prepare("INSERT OR IGNORE INTO users VALUES (?)").bind(name).run();
      if (!meta.changes) return new Response("taken");
      await KV.put(name, "valid");
      return new Response("welcome");
    }
    return new Response(String(await KV.get(name ?? "nobody")));
  },
};
