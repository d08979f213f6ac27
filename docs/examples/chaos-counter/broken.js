// A counter with a bug: every server reads the shared count, adds one and writes it back. Two servers that read the
// same count write the same result, so one of the two visits is lost.
import { test } from "./harness.js";

await test({
  newServer: (kv) => async () => {
    const count = Number(await kv.get("visits"));
    await kv.put("visits", count + 1);
  },
  total: async (kv) => Number(await kv.get("visits")),
});
