import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, dublin, tokyo, virginia } from "../regions.js";

test("one document keeps the edits of two regions", async () => {
  assert.deepEqual(await tokyo("GET", "/document/reader"), {});
  await virginia("PATCH", "/document/reader", { theme: "dark" });
  await tokyo("PATCH", "/document/reader", { font: "large" });
  assert.deepEqual(await tokyo("GET", "/document/reader"), { theme: "dark", font: "large" });
});

test("a key for each field keeps the edits of two regions", async () => {
  await virginia("PUT", "/fields/reader/theme", { group: "display", value: "dark" });
  await tokyo("PUT", "/fields/reader/font", { group: "display", value: "large" });
  await tokyo("PUT", "/fields/reader/digest", { group: "mail", value: "weekly" });
  await aMinutePasses();
  assert.deepEqual(await dublin("GET", "/fields/reader?group=display"), { theme: "dark", font: "large" });
});
