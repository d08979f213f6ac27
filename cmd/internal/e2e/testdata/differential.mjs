// A Worker that makes the same random calls on Miniflare's KV (LOCAL) and on hearsay (KV). It answers
// {seed, operations} with the first differences, and with how often each outcome occurred.
export default {
  async fetch(request, env) {
    const { seed, operations } = await request.json();
    const draw = generator(seed);
    const differences = [];
    const outcomes = {};
    const large = new Set(); // the keys that have a large value
    for (let i = 0; i < operations && differences.length < 5; i++) {
      const [method, ...args] = draw();
      const [local, hearsay] = await Promise.all([env.LOCAL, env.KV].map((kv) => call(kv, method, args)));
      let outcome = `${Array.isArray(args[0]) ? "bulk " : ""}${method} ${hearsay.error ? "refused" : "answered"}`;
      if (outcome === "put answered" || outcome === "delete answered") {
        large.delete(args[0]);
        if (args[1] === largeValue) large.add(args[0]);
      }
      if (isOtherOfTwoErrors(args, local, hearsay, large)) {
        outcome = "the other of two errors";
      } else if (show(local) !== show(hearsay)) {
        outcome = "known fault of Miniflare";
        if (show(local) !== show(withMiniflareFaults(args, hearsay))) {
          differences.push(`call ${i}: ${method} ${show(args)}\nMiniflare: ${show(local)}\nhearsay:   ${show(hearsay)}`);
        }
      }
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    }
    return Response.json({ differences, outcomes });
  },
};

const largeValue = "€".repeat(30_000);

// A bulk read may have both a large value that is not JSON and, after it, an invalid key. Miniflare reports the
// value. hearsay reports the key, because it loads large values only after it has checked all keys.
function isOtherOfTwoErrors([keys], local, hearsay, large) {
  const readsLarge = Array.isArray(keys) && keys.some((key) => large.has(key));
  return readsLarge && /non-json value/.test(local.error) && /Key names|key name|key length/.test(hearsay.error);
}

// Turns a right answer into Miniflare's. In each case, Miniflare contradicts its own single get.
function withMiniflareFaults([first, options], answer) {
  // A listing finds nothing if the prefix has a NUL.
  if (answer.result && first.prefix?.includes("\0")) {
    return { result: [{ keys: [], list_complete: true, cacheStatus: null, cursor: "undefined" }] };
  }
  if (!answer.entries) return answer;
  // A bulk read loses the key __proto__, and the byte order mark of a text.
  const trim = (v) => v && (typeof v === "string" ? v.replace(/^\ufeff/, "") : { ...v, value: trim(v.value) });
  const entries = answer.entries.filter(([key]) => key !== "__proto__");
  return { entries: options.type === "json" ? entries : entries.map(([key, v]) => [key, trim(v)]) };
}

async function call(kv, method, args) {
  try {
    const result = await (method === "list" ? list(kv, ...args) : kv[method](...args));
    if (result instanceof ReadableStream) return { result: await new Response(result).arrayBuffer() };
    if (result?.value instanceof ReadableStream) result.value = await new Response(result.value).arrayBuffer();
    return result instanceof Map ? { entries: [...result] } : { result };
  } catch (e) {
    return { error: String(e) };
  }
}

// Cursors are opaque, so each store follows its own.
async function list(kv, options) {
  const pages = [await kv.list(options)];
  while (pages.length < 3 && pages.at(-1).cursor) pages.push(await kv.list({ ...options, cursor: pages.at(-1).cursor }));
  return pages.map((page) => ({ ...page, cursor: typeof page.cursor }));
}

const day = 86400;
const farFuture = 2 ** 31 - 1000;

function show(answer) {
  return JSON.stringify(answer, (name, v) => {
    if (v instanceof ArrayBuffer || v instanceof Uint8Array) return `bytes ${new Uint8Array(v)}`;
    // The two stores read the clock at different moments, so a TTL is compared in days.
    if (name === "expiration" && v > 1e9 && v < farFuture) return `in ${Math.round((v - Date.now() / 1000) / day)} days`;
    return v;
  });
}

function generator(state) {
  const below = (n) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * n);
  };
  const pick = (...choices) => choices[below(choices.length)];
  const rarely = (odd, usual) => (below(12) === 0 ? odd : usual);
  const many = (n, f) => Array.from({ length: n }, f);

  const letter = () => pick(..."aAb01./\\%+&=?#;:_'\"< \0\n\x7fé\u2028\uffee\ufffd🤓", "%2F", "\ud83e");
  const word = (most) => many(1 + below(most), letter).join("");
  const keys = many(120, () => word(3));
  const key = () => rarely(pick("", ".", "..", "/", "bulk/get", "__proto__", "42", "é".repeat(256), "k".repeat(513), word(6)), pick(...keys));
  const json = () => pick(0, -1.5, 1e21, false, null, "", word(4), [word(2), 1], { [word(2)]: { n: below(9) } });
  const bytes = () => Uint8Array.from(many(below(8), () => pick(0, 0x61, 0x80, 0x82, 0x9f, 0xa0, 0xc0, 0xc3, 0xe2, 0xed, 0xf0, 0xf4, 0xff)));
  const oddValue = () => pick("", "\ufeffa", " 1 ", '{"a":1,"a":2}', largeValue, Uint8Array.of(0x22, ...bytes(), 0x22));
  const value = () => rarely(oddValue(), pick(word(8), bytes(), JSON.stringify(json()), JSON.stringify(json())));
  // This is a limit of hearsay: net/http refuses a header with DEL, and workerd does not escape it.
  const metadata = () => JSON.parse(JSON.stringify(json()).replaceAll("\x7f", ""));
  const writeOptions = () => ({
    metadata: rarely("é".repeat(511) + pick("", "m"), pick(undefined, metadata())),
    // No key expires during a run, because the stores would see that at different moments.
    expirationTtl: rarely(pick(0, -1, 59, 59.9, NaN, 2 ** 31, `${day}`), pick(undefined, undefined, day * (1 + below(9)))),
    expiration: rarely(pick(0, -1, 100, 2 ** 31), pick(undefined, farFuture + below(1000))),
  });
  const readOptions = (type) => ({ type: rarely(pick("stream", "blob"), type), cacheTtl: rarely(pick(0, -1, 29, NaN), pick(undefined, 30, 3600)) });
  const read = () => pick("get", "getWithMetadata");

  const put = () => ["put", key(), value(), writeOptions()];
  const get = () => [read(), key(), readOptions(pick(undefined, "text", "json", "arrayBuffer", "stream"))];
  const bulk = () => [read(), many(rarely(pick(0, 100, 101), 1 + below(4)), key), readOptions(pick(undefined, "text", "json"))];
  const listing = () => ["list", { prefix: pick(undefined, letter(), letter(), key()), limit: rarely(pick(0, -1, 1000, 1001), 1 + below(9)) }];
  return () => pick(put, put, put, get, get, bulk, bulk, listing, () => ["delete", key()])();
}
