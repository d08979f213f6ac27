import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("a purge removes the old page everywhere", async () => {
  await virginia("GET", "/purged/home?revision=1");
  await aMinutePasses();
  assert.equal(await tokyo("GET", "/purged/home?revision=1"), "revision 1");
  assert.equal(await virginia("DELETE", "/purged/home"), "purged");
  assert.equal(await tokyo("GET", "/purged/home?revision=2"), "revision 2");
});

test("a revision in the key needs no purge", async () => {
  for (const revision of [1, 2]) {
    for (const region of [virginia, tokyo]) {
      assert.equal(await region("GET", `/versioned/home?revision=${revision}`), `revision ${revision}`);
    }
  }
});
