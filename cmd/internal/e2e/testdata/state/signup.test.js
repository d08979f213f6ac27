import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import test from "node:test";

const ask = async (path) => (await fetch(process.env.WORKER_URL + path)).text();

test("a new user has a session", async () => {
  if (process.env.PREPARE) {
    execSync(process.env.PREPARE);
    assert.equal(await ask("/signup/prepared"), "taken");
  }
  assert.equal(await ask("/signup/developer"), "taken");
  assert.equal(await ask("/signup/new"), "welcome");
  assert.equal(await ask("/session/new"), "valid");
});
