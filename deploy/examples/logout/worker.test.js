import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

async function assertLogoutEnds(method, path, answer) {
  const session = { Session: await virginia("POST", "/login/reader") };
  await aMinutePasses();
  assert.equal(await tokyo(method, path, undefined, session), answer);
  assert.equal(await virginia("POST", "/logout", undefined, session), "logged out");
  assert.equal(await tokyo(method, path, undefined, session), 401);
}

test("a logout ends the session everywhere", () => assertLogoutEnds("GET", "/me", "reader"));

test("a revocation in a Durable Object stops payments everywhere", () => assertLogoutEnds("POST", "/pay", "paid"));
