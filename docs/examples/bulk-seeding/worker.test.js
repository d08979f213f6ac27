import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

const items = Object.fromEntries(Array.from({ length: 50 }, (_, id) => [id, `item ${id}`]));

test("a release is complete everywhere after a minute", async () => {
  await virginia("PUT", "/v1", items);
  await aMinutePasses();
  expect(await tokyo("GET", `/v1?ids=${Object.keys(items)}`)).toEqual(Object.values(items));
});

test("a release is complete everywhere right after the seeding", async () => {
  await virginia("PUT", "/v2", items);
  expect(await tokyo("GET", `/v2?ids=${Object.keys(items)}`)).toEqual(Object.values(items));
});
