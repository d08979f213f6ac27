import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("a purge removes the old page everywhere", async () => {
  await virginia("GET", "/purged/home?revision=1");
  await aMinutePasses();
  expect(await tokyo("GET", "/purged/home?revision=1")).toBe("revision 1");
  expect(await virginia("DELETE", "/purged/home")).toBe("purged");
  expect(await tokyo("GET", "/purged/home?revision=2")).toBe("revision 2");
});

test("a revision in the key needs no purge", async () => {
  for (const revision of [1, 2]) {
    for (const region of [virginia, tokyo]) {
      expect(await region("GET", `/versioned/home?revision=${revision}`)).toBe(`revision ${revision}`);
    }
  }
});
