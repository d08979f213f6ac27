const pause = () => new Promise((resolve) => setTimeout(resolve, Math.random() * 30));
const names = async (KV, prefix) => (await KV.list({ prefix })).keys.map((key) => key.name).join();

const handlers = {
  ping: () => "pong",
  version: () => "version 1",
  where: ({ request, env }) => [request.cf.colo, [...request.headers.keys()].filter((name) => /hearsay/.test(name)), Object.keys(env).filter((name) => /hearsay/i.test(name))].join(),

  get: ({ KV, key }) => KV.get(key),
  "get-cached": ({ KV, key }) => KV.get(key, { cacheTtl: 86400 }),
  list: ({ KV, key }) => names(KV, key),
  put: ({ KV, key, value }) => KV.put(key, value).then(() => KV.get(key)),
  "put-briefly": ({ KV, key }) => KV.put(key, "brief", { expirationTtl: 60 }).then(() => "stored"),
  "put-later": ({ KV, key, value, ctx }) => (ctx.waitUntil(KV.put(key, value).catch(() => {})), "accepted"),
  "put-profile": ({ KV, key, value }) => KV.put(key, JSON.stringify({ biography: "long ".repeat(30), role: value })).then(() => "stored"),
  async "put-overlapping"({ KV, key }) {
    await Promise.all(Array.from({ length: 20 }, (_, i) => KV.put(key, String(i + 1))));
    return KV.get(key);
  },
  delete: ({ KV, key }) => KV.delete(key).then(() => "deleted"),

  append: async ({ KV, key, value }) => KV.put(key, ((await KV.get(key)) ?? "") + value).then(() => "appended"),
  // refresh extends the life of a key, as a sliding session does.
  async refresh({ KV, key }) {
    const value = await KV.get(key);
    if (value) await KV.put(key, value, { expirationTtl: 3600 });
    return value;
  },
  // ensure creates keys until a list shows one, up to five, and returns their number.
  async ensure({ KV, key }) {
    let created = 0;
    while (created < 5 && !(await names(KV, key))) await KV.put(key + created++, "secret");
    return created;
  },
  async "read-many"({ KV, key }) {
    for (let i = 0; i < key; i++) await KV.get(`record ${i}`);
    return "done";
  },
  "put-with-retry": ({ KV, key }) => KV.put(key, "x").catch(() => KV.put(key, "x")).then(() => "stored"),

  // These read a key from other async contexts.
  timer: ({ KV, key }) => pause().then(() => KV.get(key)),
  service: ({ env, key }) => env.INNER.fetch(`http://inner/timer/${key}`).then((response) => response.text()),
  stream: ({ KV, key }) => new Response(new ReadableStream({
    async pull(controller) {
      controller.enqueue(new TextEncoder().encode(String(await KV.get(key))));
      controller.close();
    },
  }, { highWaterMark: 0 })),
  "socket-property": (context) => handlers.socket({ ...context, value: "property" }),
  async socket({ env, key, value: style }) {
    const { webSocket } = await env.INNER.fetch(`http://inner/socket-server/${key}/${style}`, { headers: { Upgrade: "websocket" } });
    webSocket.accept();
    webSocket.send("get");
    const value = await new Promise((resolve) => webSocket.addEventListener("message", (event) => resolve(event.data)));
    webSocket.close(1000);
    return value;
  },
  "socket-server"({ KV, key, value }) {
    const [client, server] = Object.values(new WebSocketPair());
    server.accept();
    const respond = async () => server.send(String(await KV.get(key)));
    value === "property" ? (server.onmessage = respond) : server.addEventListener("message", respond);
    server.addEventListener("close", () => server.close(1000));
    return new Response(null, { status: 101, webSocket: client });
  },
  object: ({ env, key, value, rest }) => env.ROOM.get(env.ROOM.idFromName("room")).fetch(`http://room/${key}/${value}/${rest}`),
  rpc: ({ env, key }) => env.ROOM.get(env.ROOM.idFromName("room")).get(key),
  getter: ({ env }) => env.ROOM.get(env.ROOM.idFromName("room")).local,
};

export async function routes(request, env, ctx) {
  const [, route, key, value, rest] = new URL(request.url).pathname.split("/");
  try {
    const result = await handlers[route]({ request, env, ctx, KV: env.KV, key, value, rest });
    return result instanceof Response ? result : new Response(String(result));
  } catch (error) {
    return new Response(error.message, { status: 500 });
  }
}
