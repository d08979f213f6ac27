// The calculations of the report. TestReportInBrowser in cmd/hearsay tests a whole report.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { runnerImport } from "vite";

const load = async (name) => (await runnerImport(join(import.meta.dirname, "../src/report", name))).module;

test("the confidence band contains the fitted curve", async () => {
  const { confidenceBand } = await load("statistics.ts");
  for (let reads = 1; reads <= 200; reads++) {
    const half = Math.floor(reads / 2);
    const points = [0, half, half, reads].map((fresh, after) => ({ after, reads, fresh, fit: fresh / reads }));
    const band = confidenceBand(points);
    assert.equal(band.length, points.length);
    for (const [i, [, low, high]] of band.entries()) {
      const { fit } = points[i];
      assert(low <= fit && fit <= high, `${reads} reads: ${fit} is not between ${low} and ${high}`);
      assert(low < high, `${reads} reads: the band at ${fit} is empty`);
    }
  }
});
