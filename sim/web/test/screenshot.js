// Takes the README's screenshot: the five regions of `hearsay dev`, while Tokyo is partitioned and misses a write.

import { join } from "node:path";
import test from "node:test";
import { field, hearsay, onMap, open, press, root, sees, start } from "./harness.js";

test("the README's screenshot", async (t) => {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0");
  const page = await open(t, cluster.page, { viewport: { width: 1280, height: 618 }, deviceScaleFactor: 1.5 });
  async function setPrice(price, cities) {
    await field(page, "Key").first().fill("price");
    await field(page, "Value").first().fill(price);
    await press(page, "Put");
    for (const city of cities) await sees(onMap(page, city), price);
  }
  await setPrice("$10", ["Tokyo"]);
  await hearsay("chaos", "net.isolate", "ap-northeast", "--admin", cluster.page);
  await setPrice("$12", ["Virginia", "Ireland", "São Paulo", "Mumbai"]);
  await page.screenshot({ path: join(root, "docs/images/web-ui.png") });
});
