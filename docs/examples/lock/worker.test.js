import { expect, test } from "vitest";
import { dublin, tokyo, virginia } from "../regions.js";

test("a lock in KV has one holder", async () => {
  expect(await virginia("POST", "/kv/invoices")).toBe("acquired");
  expect(await tokyo("POST", "/kv/invoices")).toBe(409);
});

test("a lock in a Durable Object has one holder", async () => {
  const answers = await Promise.all([virginia, dublin, tokyo].map((region) => region("POST", "/object/invoices")));
  expect(answers.sort()).toEqual([409, 409, "acquired"]);
});
