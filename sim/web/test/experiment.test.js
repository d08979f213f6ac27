// Tests the live view while `hearsay chaos run` uses its cluster.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { cleanUp, directory, hears, hearsay, look, open, phone, press, sees, start, translate } from "./harness.js";

const question = "Does <img src=x> stay text?";

/** Opens the page of a cluster. `run` starts an experiment with some further lines, whose `ended` resolves to its output. */
async function watch(t, options) {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0", "--regions", 2, "--nodes-per-region", 2);
  const page = await open(t, cluster.page, { expected: /status of 404/, ...options }); // a run deletes the namespace on the map
  await sees(page, "4 of 4 nodes ready");
  const dir = await directory(t);
  async function run(name, ...lines) {
    const file = join(dir, `${name}.yaml`);
    const topology = "topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}";
    await writeFile(file, ["scenario: v1", `name: ${name}`, `doc: ${question}`, topology, ...lines].join("\n"));
    const command = hearsay("chaos", "run", file, "--target", "dev", "--admin", cluster.page, "--report", "none");
    const ended = command.catch((failure) => failure);
    cleanUp(t, () => command.child.kill("SIGKILL"));
    return { child: command.child, ended };
  }
  return { page, run, panel: page.getByRole("region", { name: "Experiment" }) };
}

test("the page has the verdict and the summary of the terminal, until they are dismissed", async (t) => {
  const { page, run, panel } = await watch(t);
  const brief = ["time: {warmup: 1s, run: 3s}", "faults: [{at: 1s, for: 2s, do: net.isolate, on: eu-west}]"];
  for (const [name, assertion, verdict] of [
    ["passes", "{always: convergence}", /^Passed/],
    ["fails", "{sometimes: event.disk_full}", /^Failed/],
  ]) {
    const { stdout, stderr } = await (await run(name, ...brief, `assert: [${assertion}]`)).ended;
    assert.match(stderr, /s of 3 s; isolation on eu-west/);
    await sees(panel, verdict);
    await sees(panel, "3 s of 3 s");
    await hears(page, `The experiment “${name}” has ended.`);
    assert.doesNotMatch(await page.locator("#state").innerText(), /is running/);
    await press(panel, "Result");
    assert.equal((await panel.locator("pre").textContent()).trim(), stdout.trim());
    await look(page, `experiment-${name}`);
    await page.keyboard.press("Escape");

    await press(panel, "Dismiss");
    await page.reload();
    await sees(page, "The scissors cut a region off");
  }
});

test("a spectator writes keys, and the namespace of the run is only for reading", async (t) => {
  const { page, run, panel } = await watch(t);
  const { ended } = await run(
    "watched",
    "time: {warmup: 1s, run: 10s}",
    "workload: {keys: 3, sessions: 4}",
    "assert: [{always: no_lost_acked_write}, {always: no_thin_air_reads}]",
  );
  await sees(panel, /^[1-9] s of 10 s$/);
  await press(page, "Write");
  await press(page, "Keys");
  const keys = page.locator(".sheet:popover-open");
  const namespace = keys.getByRole("combobox", { name: "Namespace" });
  assert.equal(await namespace.locator("option:checked").textContent(), "notes");
  await press(keys, "New key");
  await keys.getByRole("textbox", { name: "Name", exact: true }).fill("greeting");
  await press(keys, "Write key");
  await sees(keys, "greeting");

  await namespace.selectOption({ label: await namespace.getByRole("option", { name: /^experiment-watched/ }).textContent() });
  await sees(keys, /you can only read its namespace/);
  await keys.locator(".keys button").first().click();
  await keys.getByRole("textbox", { name: "Name", exact: true }).press("Enter");
  await look(page, "experiment-keys");
  const changing = /^(New key|Write key|Delete key|Rename namespace|Delete namespace)$/;
  assert.equal(await keys.getByRole("button", { name: changing }).count(), 0);
  assert.match((await ended).stdout, /^Passed/m);
  await sees(keys, /has no namespace “experiment-watched/);
});

test("a translated page on a phone follows a run that is interrupted, and one that is killed", async (t) => {
  const { page, run, panel } = await watch(t, phone);
  const endless = ["time: {warmup: 1s, run: 10m}", "faults: [{at: 1s, for: 9m, do: net.isolate, on: eu-west}]"];
  const spoken = [];
  await page.exposeFunction("speak", (text) => spoken.push(text));
  await page.locator("#status").evaluate((e) => new MutationObserver(() => speak(e.textContent)).observe(e, { childList: true }));

  const first = await run("first", ...endless);
  await sees(panel, question);
  await sees(panel, /^For another \d+ s: isolation on eu-west\.$/);
  await sees(panel, /^([3-9]|\d\d+) s of 600 s$/);
  await look(page, "experiment-phone");
  assert.deepEqual(spoken, ["The experiment “first” is running."]);
  const events = await page.getByRole("list", { name: "Event log" }).innerText();
  assert.deepEqual(events.match(/cut off|cannot reach|net\.isolate|split/g)?.length, 1, events);

  await translate(page);
  first.child.kill("SIGINT");
  await sees(panel, /^Incomplete: interrupted/);
  await first.ended;

  const second = await run("second", ...endless);
  await sees(panel, /^For another/);
  await translate(page);
  second.child.kill("SIGKILL");
  await sees(panel, /^No result: .* killed\.$/);
  assert.doesNotMatch(await panel.innerText(), /first|For another/);
});
