// A Worker that calls methods of its namespace for a test. The answer to
// {"method": "get", "args": ["k"]} is {"result": …} or {"error": "…"}.
export default {
  async fetch(request, env) {
    const { method, args } = await request.json();
    try {
      const result = await env.KV[method](...args.map(fromJSON));
      return Response.json({ result: await toJSON(result) });
    } catch (e) {
      return Response.json({ error: `${e.name}: ${e.message}` });
    }
  },
};

// JSON has no bytes and streams. {"bytes": [0, 255]}, {"zeros": 3} (as many bytes) and
// {"stream": ["a", "b"]} (in chunks) stand for them.
function fromJSON(arg) {
  if (arg?.bytes) return new Uint8Array(arg.bytes);
  if (arg?.zeros) return new Uint8Array(arg.zeros);
  if (!arg?.stream) return arg;
  const encoder = new TextEncoder();
  return new ReadableStream({
    start(controller) {
      for (const chunk of arg.stream) controller.enqueue(encoder.encode(chunk));
      controller.close();
    },
  });
}

async function toJSON(result) {
  if (result instanceof ReadableStream) result = await new Response(result).arrayBuffer();
  if (result instanceof ArrayBuffer) return { bytes: [...new Uint8Array(result)] };
  if (result instanceof Map) return Object.fromEntries(result);
  return result ?? null;
}
