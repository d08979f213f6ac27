import { expect, test } from "vitest";
import { tokyo, virginia } from "../regions.js";

test("every region answers correctly, from the cache or the origin", async () => {
  expect(await virginia("GET", "/products/1")).toEqual({ product: "product 1", from: "origin" });
  expect(await virginia("GET", "/products/1")).toEqual({ product: "product 1", from: "cache" });
  expect((await tokyo("GET", "/products/1")).product).toBe("product 1");
});

test("a key that was missing appears once it is written", async () => {
  expect(await tokyo("GET", "/cached/2")).toBe(false);
  await virginia("GET", "/products/2");
  expect(await tokyo("GET", "/cached/2")).toBe(true);
});
