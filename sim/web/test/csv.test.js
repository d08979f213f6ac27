// Tests the text of "Copy as CSV".

import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { runnerImport } from "vite";

test("CSV has no formulas, and negative numbers stay numbers", async () => {
  const { module } = await runnerImport(join(import.meta.dirname, "../src/report/csv.ts"));
  const cells = ["=1", "-1+A1", "a\t=1", "a;@1", "-1.5", "a,b"];
  assert.deepEqual(cells.map(module.csvField), ["'=1", "'-1+A1", "a =1", "a;'@1", "-1.5", '"a,b"']);
});
