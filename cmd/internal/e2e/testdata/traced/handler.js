const first = (env) => env.KV.get("first"); // Tools put their own code in front of the first line.

async function useDatabase(env) {
  await env.DB.exec("CREATE TABLE IF NOT EXISTS payouts (note)\nDELETE FROM payouts");
  await env.DB.prepare(`insert or ignore into "payouts" values (?), ('; DELETE FROM x')`).bind("paid").run();
  const session = env.DB.withSession?.() ?? env.DB;
  await session.batch([
    session.prepare("/* UPDATE x */ SELECT replace(note, 'a', 'b') FROM payouts"),
    session.prepare("WITH one AS (SELECT 1) UPDATE payouts SET note = ?").bind("late"),
  ]);
}

// TestWorkerHookTraces has the calls that this handler must be seen to make.
export default {
  async fetch(request, env, ctx) {
    let isReturning = false;
    ctx.waitUntil((async () => {
      while (!isReturning || !(await env.KV.get("ended"))) await new Promise((resolve) => setTimeout(resolve, 10));
      await env.FILES.delete("receipt");
      await env.KV.get("last");
    })());

    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    await first(env);
    if (Error.stackTraceLimit !== 0) throw new Error("the hook has changed Error");
    Error.stackTraceLimit = stackTraceLimit;

    if (env.DB) await useDatabase(env);
    await env.FILES.head("receipt");
    await env.FILES.put("receipt", "paid");
    await env.KV.get("second");
    await env.JOBS.send("job");
    await fetch("http://127.0.0.1:1/charge", { method: "post" }).catch(() => {});

    if (env.API) {
      await env.MAIL.send({ from: "shop@example.com", to: "ann@example.com", subject: "Paid", text: "Thanks" });
      await env.FLOW.create();
      await ctx.exports.Api.fetch("http://api/");
      const results = [await env.API.read(1, 2), await ctx.exports.Api.read(), await env.API.version, await env.ROOM.getByName("a").read()];
      if (results.join() !== "2,0,7,true") throw new Error(`RPC has returned ${results}`);
    }
    isReturning = true;
    return new Response("paid", { status: 201 });
  },
};
