// The counter without the bug: each server owns one key, and the total is the sum of all of them. A server keeps its
// count in memory, so it never builds on a stale read, and repeating a write whose response was lost changes nothing.
import { test } from "./harness.js";

await test({
  newServer(kv, region) {
    let count = 0;
    return () => kv.put(`visits/${region}`, ++count);
  },
  async total(kv, regions) {
    let sum = 0;
    for (const region of regions) sum += Number(await kv.get(`visits/${region}`));
    return sum;
  },
});
