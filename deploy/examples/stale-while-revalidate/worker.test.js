import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("an old report is served once more, and replaced in the background", { timeout: 120_000 }, async (t) => {
  const old = await virginia("GET", "/report");
  await aMinutePasses();
  assert.equal(await tokyo("GET", "/report?max-age=0"), old);

  let fresh = old;
  while (fresh === old && !t.signal.aborted) fresh = await tokyo("GET", "/report");
  assert.match(fresh, /^report /);
  await aMinutePasses();
  assert.equal(await virginia("GET", "/report"), fresh);
});
