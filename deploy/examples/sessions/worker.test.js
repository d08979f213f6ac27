import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

const me = (region, token) => region("GET", "/me", undefined, { Session: token });

test("a session works in its region at once, and everywhere after a minute", async () => {
  const token = await virginia("POST", "/login/reader");
  assert.equal(await me(virginia, token), "reader");
  await aMinutePasses();
  assert.equal(await me(tokyo, token), "reader");
  assert.equal(await me(tokyo, "guessed"), 401);
});

test("a new session works in another region at once", async () => {
  const token = await virginia("POST", "/login/reader");
  assert.equal(await me(tokyo, token), "reader");
});
