import { expect, test } from "vitest";
import { tokyo, virginia } from "../regions.js";

async function expectSameBucket(path) {
  const first = await virginia("GET", path);
  expect(first.variant).toMatch(/^[AB]$/);
  expect(await tokyo("GET", path)).toEqual(first);
}

test("a stored bucket is the same everywhere", () => expectSameBucket("/stored/reader"));

test("a hashed bucket is the same everywhere", () => expectSameBucket("/hashed/reader"));
