// This Worker runs beside the user's in each region, so that the user's code needs no wrapper.
export default {
  // workerd itself does not print every uncaught exception. See regionMark in workerd.go.
  tail(events, env) {
    for (const { name, message, stack } of events.flatMap((e) => e.exceptions)) {
      console.log(`\x1e${env.REGION}\nUncaught ${name}: ${message}${stack ? "\n" + stack : ""}\n\x1e`);
    }
  },

  async fetch(request, env) {
    const { outcome } = await env.WORKER.scheduled({ cron: new URL(request.url).searchParams.get("cron") ?? "" });
    return new Response(outcome, { status: outcome === "ok" ? 200 : 500 });
  },
};

// An older workerd has no Cache API of its own. A cache may drop anything, so this one keeps nothing.
export const emptyCache = {
  async fetch(request) {
    await request.body?.pipeTo(new WritableStream());
    const status = { GET: 504, PUT: 204 }[request.method] ?? 404;
    return new Response(null, { status, headers: { "CF-Cache-Status": "MISS" } });
  },
};
