import assert from "node:assert/strict";
import test from "node:test";
import { tokyo, virginia } from "../regions.js";

async function assertSameBucket(path) {
  const first = await virginia("GET", path);
  assert.match(first.variant, /^[AB]$/);
  assert.deepEqual(await tokyo("GET", path), first);
}

test("a stored bucket is the same everywhere", () => assertSameBucket("/stored/reader"));

test("a hashed bucket is the same everywhere", () => assertSameBucket("/hashed/reader"));
