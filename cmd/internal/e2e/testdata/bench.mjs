// A Worker for BenchmarkWorkerd. /BINDING/OPERATION/N answers with a count of bytes or keys.
const key = (i) => `key${String(i).padStart(6, "0")}`;
const value = "v".repeat(256);

const operations = {
  get: async (kv, i) => (await kv.get(key(i))).length,
  put: (kv, i) => kv.put(key(i), value).then(() => value.length),
  async list(kv) {
    let count = 0;
    for (let page = {}; !page.list_complete; count += page.keys.length) page = await kv.list({ cursor: page.cursor });
    return count;
  },
};

export default {
  async fetch(request, env) {
    const [binding, operation, n] = request.url.split("/").slice(3);
    return new Response(await operations[operation](env[binding], n));
  },
};
