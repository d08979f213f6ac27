import { expect, test } from "vitest";
import { aMinutePasses, dublin, tokyo, virginia } from "../regions.js";

test("one document keeps the edits of two regions", async () => {
  expect(await tokyo("GET", "/document/reader")).toEqual({});
  await virginia("PATCH", "/document/reader", { theme: "dark" });
  await tokyo("PATCH", "/document/reader", { font: "large" });
  expect(await tokyo("GET", "/document/reader")).toEqual({ theme: "dark", font: "large" });
});

test("a key for each field keeps the edits of two regions", async () => {
  await virginia("PUT", "/fields/reader/theme", { group: "display", value: "dark" });
  await tokyo("PUT", "/fields/reader/font", { group: "display", value: "large" });
  await tokyo("PUT", "/fields/reader/digest", { group: "mail", value: "weekly" });
  await aMinutePasses();
  expect(await dublin("GET", "/fields/reader?group=display")).toEqual({ theme: "dark", font: "large" });
});
