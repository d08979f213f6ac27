import { expect, test } from "vitest";
import { tokyo, virginia } from "../regions.js";

async function expectLimit(path) {
  const answers = [];
  for (const region of [virginia, tokyo, virginia, tokyo]) answers.push(await region("GET", path));
  expect(answers).toEqual(["ok", "ok", "ok", 429]);
}

test("a counter in KV allows three requests", async () => {
  expect(await tokyo("GET", "/kv/crawler/used")).toBe(0);
  await expectLimit("/kv/crawler");
});

test("a counter in a Durable Object allows three requests", () => expectLimit("/object/crawler"));
