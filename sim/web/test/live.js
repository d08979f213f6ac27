// Helpers for the tests of the live view.

import { field, hearsay, onMap, press, sees, select, start } from "./harness.js";

export const anyPort = "127.0.0.1:0";

export const dev = (t, regions, nodes = 1, ...more) =>
  start(t, "dev", "--listen", anyPort, "--regions", regions, "--nodes-per-region", nodes, ...more);

export const chaos = (cluster, ...args) => hearsay("chaos", ...args, "--admin", cluster.page);

export const card = (page, name) => page.getByRole("region", { name, exact: true });
export const says = (page, text) => sees(page.locator("#state"), text);
export const healthy = (page, text) => sees(page.locator("#state:not(.bad)"), text);

/** Writes with the form, and waits until the map has `shown` in that region. */
export async function write(page, region, value, shown = value) {
  await select(page, "Region", region);
  await field(page, "Value").fill(value);
  await press(page, "Write");
  await sees(onMap(page, region), shown);
}

/** Does something that must open a dialog, and returns its question. `reply` is true, false, or the text to enter. */
export async function answer(page, act, reply = true) {
  const asked = page.waitForEvent("dialog").then(async (dialog) => {
    await (reply ? dialog.accept(reply === true ? undefined : reply) : dialog.dismiss());
    return dialog.message();
  });
  await act();
  return asked;
}
