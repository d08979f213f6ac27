import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

const me = (region, token) => region("GET", "/me", undefined, { Session: token });

test("a session works in its region at once, and everywhere after a minute", async () => {
  const token = await virginia("POST", "/login/reader");
  expect(await me(virginia, token)).toBe("reader");
  await aMinutePasses();
  expect(await me(tokyo, token)).toBe("reader");
  expect(await me(tokyo, "guessed")).toBe(401);
});

test("a new session works in another region at once", async () => {
  const token = await virginia("POST", "/login/reader");
  expect(await me(tokyo, token)).toBe("reader");
});
