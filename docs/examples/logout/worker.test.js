import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

async function expectLogoutEnds(method, path, answer) {
  const session = { Session: await virginia("POST", "/login/reader") };
  await aMinutePasses();
  expect(await tokyo(method, path, undefined, session)).toBe(answer);
  expect(await virginia("POST", "/logout", undefined, session)).toBe("logged out");
  expect(await tokyo(method, path, undefined, session)).toBe(401);
}

test("a logout ends the session everywhere", () => expectLogoutEnds("GET", "/me", "reader"));

test("a revocation in a Durable Object stops payments everywhere", () => expectLogoutEnds("POST", "/pay", "paid"));
