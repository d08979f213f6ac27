import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("flags that share a key change together", async () => {
  assert.deepEqual(await tokyo("GET", "/flags/shop"), {});
  await virginia("PUT", "/flags/shop", { newCart: true, newCheckout: true });
  const flags = await tokyo("GET", "/flags/shop");
  assert.equal(flags.newCart, flags.newCheckout);
  await aMinutePasses();
  assert.deepEqual(await tokyo("GET", "/flags/shop"), { newCart: true, newCheckout: true });
});

test("a kill switch acts everywhere at once", async () => {
  assert.deepEqual(await tokyo("GET", "/flags/mail"), {});
  await virginia("PUT", "/flags/mail", { stopped: true });
  assert.deepEqual(await tokyo("GET", "/flags/mail"), { stopped: true });
});
