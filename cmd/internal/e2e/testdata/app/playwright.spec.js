// Tests for Playwright. The one named "stale" must fail with lag, and no other.
import { expect, test } from "@playwright/test";

test.use({ baseURL: process.env.WORKER_URL });

test.describe("group", () => {
  for (const name of ["settled", "stale"]) {
    test(name, async ({ request }) => {
      await request.get(`/put/${name}/new`, { timeout: 0 });
      if (name === "settled") await globalThis.hearsay.settle();
      expect(await (await request.get(`/get/${name}`)).text()).toBe("new");
    });
  }
});
