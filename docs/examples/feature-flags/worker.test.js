import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("flags that share a key change together", async () => {
  expect(await tokyo("GET", "/flags/shop")).toEqual({});
  await virginia("PUT", "/flags/shop", { newCart: true, newCheckout: true });
  const flags = await tokyo("GET", "/flags/shop");
  expect(flags.newCart).toBe(flags.newCheckout);
  await aMinutePasses();
  expect(await tokyo("GET", "/flags/shop")).toEqual({ newCart: true, newCheckout: true });
});

test("a kill switch acts everywhere at once", async () => {
  expect(await tokyo("GET", "/flags/mail")).toEqual({});
  await virginia("PUT", "/flags/mail", { stopped: true });
  expect(await tokyo("GET", "/flags/mail")).toEqual({ stopped: true });
});
