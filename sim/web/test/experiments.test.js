// Tests the tab Experiments. The limits of its server have their tests in cmd/internal/webrun.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { button, directory, field, hears, hearsay, look, open, press, sees, start, translate, visit } from "./harness.js";
import { answer, chaos } from "./live.js";
import { escapeScript } from "./sandbox.js";

const small = (...lines) => ["scenario: v1", "name: small", "topology: {regions: [us-east, eu-west]}", ...lines].join("\n");
const endless = small("seeds: 100000");

async function openTab(t, hash = "", options = {}) {
  const cluster = await start(t, "dev", "--listen", "127.0.0.1:0", "--regions", 2, "--nodes-per-region", 1);
  const page = await open(t, `${cluster.page}#experiments${hash}`, { viewport: { width: 1280, height: 720 }, ...options });
  return { cluster, page, editor: field(page, "Scenario"), report: page.frameLocator("iframe") };
}

const link = (page, name) => page.getByRole("link", { name, exact: true });

test("a newcomer changes an example, adds a fault, and gets the plot and a GIF", async (t) => {
  const { page, editor, report } = await openTab(t);
  await sees(page, "also runs on this cluster");
  await sees(page, /^slow: about \d+ s/);
  const teasers = page.locator(".first li");
  assert.equal(await teasers.count(), 6);
  const last = await teasers.last().boundingBox();
  assert(last.y + last.height <= 720, "the first screen has all six");
  await look(page, "experiments");

  await link(page, "both-sides-of-a-cut-write").press("Enter");
  await editor.fill((await editor.inputValue()).replace("for: 1m", "for: 20s"));
  await page.getByText("Add a fault or a metric").press("Enter");
  await button(page, /^Add: Crash nodes/).press("Enter");
  await hears(page, "Added to faults.");
  assert.match(await editor.inputValue(), /^faults:\n {2}- .*proc\.crash.*\n {2}- .*net\.partition/m);
  await translate(page);
  await editor.press("Control+Enter");
  await hears(page, "The run has ended, and did not pass");

  assert.match(await report.locator("#missed").textContent(), /Lost updates, 10s to 70s: at least 40%” is \d+\.\d+ %/);
  const plot = await report.getByRole("img").first().boundingBox();
  assert(plot.y + plot.height / 2 < 720, "the first plot is in view");
  await press(report, "Go to the map");
  const [gif] = await Promise.all([page.waitForEvent("download"), press(report, "Download as an animated GIF")]);
  assert.equal((await readFile(await gif.path())).toString("latin1", 0, 6), "GIF89a");

  await editor.fill("a mistake");
  await editor.press("Control+Enter");
  await page.getByRole("alert").waitFor();
  await link(page, "Previous report").waitFor();
});

test("a mistake is shown at its line, and no change is lost", async (t) => {
  const { page, editor } = await openTab(t, "?scenario=packet-loss", { viewport: { width: 360, height: 700 }, colorScheme: "dark" });
  const example = await editor.inputValue();
  const mistaken = small("workload: {sesions: 3}");
  await editor.fill(mistaken);
  await press(page, "Run");
  await sees(page.getByRole("alert"), /^Line 4: .*did you mean sessions/);
  assert.equal(await page.locator(".wrong-line").textContent(), "workload: {sesions: 3}");
  await page.getByText("Add a fault or a metric").click();
  await look(page, "experiments-phone");
  const rows = await page.locator("nav a").evaluateAll((tabs) => new Set(tabs.map((tab) => tab.offsetTop)).size);
  assert.equal(rows, 1, "the tabs are in one row");

  await press(page, "Undo my changes");
  assert.equal(await editor.inputValue(), example);
  await page.reload();
  await editor.fill(`${example} `);
  assert.match(await answer(page, () => press(page, "Undo my changes"), false), /no longer the ones that you undid before/);
  await press(page, "Redo my changes");
  assert.equal(await editor.inputValue(), mistaken);
  await press(page, "Redo my changes");
  assert.equal(await editor.inputValue(), `${example} `);
});

test("Ctrl+Z takes back an added line, and each tab of the browser keeps its own text", async (t) => {
  const { page, editor } = await openTab(t, "?scenario=my-steps");
  await editor.press("Control+End");
  await editor.pressSequentially("# mine");
  const typed = await editor.inputValue();
  await page.getByText("Add a fault or a metric").click();
  await button(page, /^Add: Crash nodes/).press("Enter");
  assert.match(await page.locator(":focus").getAttribute("aria-label"), /^Add: Crash nodes/);
  assert.match(await editor.inputValue(), /proc\.crash/);
  await editor.press("Control+z");
  assert.equal(await editor.inputValue(), typed);

  const [other] = await Promise.all([page.waitForEvent("popup"), page.evaluate(() => void window.open(location.href))]);
  assert.equal(await field(other, "Scenario").inputValue(), typed);
  await editor.fill("mine");
  await other.waitForFunction(() => Object.values(localStorage).includes("mine"));
  await field(other, "Scenario").fill("theirs");
  await page.reload();
  assert.equal(await editor.inputValue(), "mine");

  await page.evaluate(() => sessionStorage.clear()); // as if both tabs had been closed
  await page.reload();
  assert.equal(await editor.inputValue(), "theirs");
  await press(page, "Redo my changes");
  assert.equal(await editor.inputValue(), "mine");
});

test("changes to the scenario of a cluster stay with that cluster", async (t) => {
  const { cluster, page, editor } = await openTab(t, "?scenario=this-cluster", { expected: /net::ERR_/ });
  await editor.fill("mine");
  await cluster.stop();
  await link(page, "All experiments").click();
  await sees(page.getByRole("alert"), "hearsay does not respond");
  await start(t, "dev", "--listen", new URL(cluster.page).host, "--regions", 3, "--nodes-per-region", 1);
  await page.goto(`${cluster.page}#experiments?scenario=nothing`);
  await sees(page.getByRole("alert"), "There is no scenario “nothing”.");
  await link(page, "this-cluster").click();
  assert.match(await editor.inputValue(), /ap-northeast/);
});

test("the report says whatever the terminal says, and outlasts a reload", async (t) => {
  const { page, editor, report } = await openTab(t, "?scenario=my-steps");
  const file = join(await directory(t), "my-steps.yaml");
  const text = (await editor.inputValue()).replace("for: 10s", 'for: "${cut}"') + "vary: {cut: [1s, 10s]}\nseeds: 2\ntime: 16s\n";
  await writeFile(file, text.replace("at: 1s, for", "at: 7s, for"));
  await editor.fill(await readFile(file, "utf8"));
  await button(page, "Run").dblclick();
  await report.locator("#steps").waitFor();
  await page.reload();

  const words = (all) => all.match(/[\p{L}\d.%±]*[\p{L}\d%]/gu).map((word) => word.toLowerCase());
  const { stdout } = await hearsay("sim", "run", file, "--report", "none");
  const [, ...paragraphs] = stdout.split("\n\n"); // the editor has the name and the question
  assert.match(stdout, /Ann.*red/);
  assert.match(stdout, /Note: line \d+: faults\[0\] lasts only/);
  await report.locator("#steps").waitFor();
  const shown = new Set(words(await report.locator("main").innerText()));
  assert.deepEqual(words(paragraphs.join(" ")).filter((word) => !shown.has(word)), []);
});

test("the page offers the log that a scenario replays", async (t) => {
  const { page } = await openTab(t, "?scenario=replay-with-cache-ttls");
  const [log] = await Promise.all([page.waitForEvent("download"), link(page, "Download shop-requests.csv").click()]);
  assert.match(await readFile(await log.path(), "utf8"), /time,region,op,key/);
});

test("a document in the report's frame reaches neither the page nor the cluster", async (t) => {
  const { cluster, page, report } = await openTab(t, "?scenario=my-steps", { expected: /Content Security Policy|CORS|Fetch API/ });
  await press(page, "Run");
  await report.locator("#steps").waitFor();
  const told = page.evaluate(() => new Promise((resolve) => addEventListener("message", (e) => resolve(e.data))));
  await page.frames()[1].evaluate(escapeScript(cluster.page));
  assert.deepEqual(await told, []);
});

test("a line can be added to a list in any style", async (t) => {
  const { page, editor, report } = await openTab(t, "?scenario=packet-loss");
  await editor.fill(small("time: 16s"));
  await page.getByText("Add a fault or a metric").click();
  const other = "{do: net.delay, on: all}";
  for (const list of [
    "",
    "faults: []",
    `faults: [${other}]`,
    `faults: ${other}`,
    `faults: # why\n# so\n- ${other}`,
    `faults :\n    - ${other}`,
    `faults: # why\n  [${other}]`,
    `faults:\n  ${other}`,
    "faults:\n  do: net.delay\n  # a single item\n  on: all\nseeds: 1",
    "faults:\n-\n  do: net.delay\n  on: all",
    `faults:\n${"#".repeat(60)}`,
  ]) {
    await editor.fill(small("time: 16s", list));
    await press(page, /^Add: Pause nodes/);
    await press(page, "Add: Writes that lose a conflict");
    await press(page, "Run");
    await page.locator("iframe, [role=alert]").waitFor();
    assert.deepEqual(await page.getByRole("alert").allTextContents(), [], await editor.inputValue());
    await report.locator("#results").getByText("Writes that lose a conflict").first().waitFor();
  }
});

test("a run continues behind other pages, and no other run stops it", async (t) => {
  const { page, editor } = await openTab(t, "?scenario=packet-loss");
  await editor.fill(endless);
  await press(page, "Run");
  await sees(page, /\d+ of 100000 runs/);
  await link(page, "All experiments").click();
  await link(page, "my-scenario").click();
  await button(page, "Run").click({ force: true });
  await link(page, "Your run of packet-loss").click();
  await press(page, "Stop");
  await hears(page, "Stopped.");
});

test("a run on the cluster shows its faults first, and leads from Live back to its report", async (t) => {
  const { cluster, page, editor, report } = await openTab(t, "?scenario=packet-loss", { expected: /status of 404/ }); // a run deletes its namespace
  await press(page, "Run on this cluster…");
  await sees(page.getByRole("alert"), "cannot run packet-loss.yaml");
  await link(page, "this-cluster").click();
  await sees(page, "eu-west is cut off from the rest of this cluster");
  const own = await editor.inputValue();

  await press(page, "Run on this cluster…");
  await sees(page.getByRole("region", { name: "Result" }), "10s net.isolate on eu-west-1 for 10s");
  await look(page, "experiments-preview");
  await editor.fill(own.replace("at: 10s", "at: 0s"));
  await button(page, /^Start/).waitFor({ state: "detached" }); // these are no longer the faults that were shown
  await press(page, "Run on this cluster…");
  await press(page, /^Start/);
  await sees(page, /^For another \d+ s: isolation on eu-west/);
  await link(page, "Go back to stop it").click();
  await press(page, "Stop");

  await editor.fill(own.replace("time: 30s", "time: {warmup: 1s, run: 6s}").replace("at: 10s, for: 10s", "at: 2s, for: 2s"));
  await press(page, "Run on this cluster…"); // it waits for the end of the faults
  await press(page, /^Start/);
  await link(page, "Go to the report").waitFor();
  await page.waitForFunction(() => sessionStorage.getItem("hearsay-runs"));
  await page.reload();
  await link(page, "Go to the report").click();
  await report.getByRole("img", { name: /Reads that miss/ }).waitFor();
  await report.getByText("The runs used real nodes").waitFor();
  assert.doesNotMatch(await report.locator("main").innerText(), /seeds: 5/);
  await sees(page, `hearsay chaos run this-cluster.yaml --target dev --seed 1 --admin ${new URL(cluster.page).host}`);
  assert.doesNotMatch((await hearsay("chaos", "list", "--admin", cluster.page)).stdout, /isolate/);

  // A refusal takes the place of the earlier verdict.
  await press(page, "Run on this cluster…");
  await button(page, /^Start/).waitFor();
  await chaos(cluster, "isolate", "eu-west");
  await press(page, /^Start/);
  const panel = page.getByRole("region", { name: "Experiment" });
  await sees(panel, "the cluster already has faults");
  assert.doesNotMatch(await panel.innerText(), /Passed/);
});

test("a run on the cluster that waits for another says so, can be stopped, and then makes way for the next", async (t) => {
  const { cluster, page } = await openTab(t, "?scenario=this-cluster");
  await press(page, "Run on this cluster…");
  await button(page, /^Start/).waitFor();
  const other = await fetch(`${cluster.page}/experiments/run/simulate/other`, { method: "POST", body: endless, signal: t.signal });
  await press(page, /^Start/);
  const panel = page.getByRole("region", { name: "Experiment" });
  await sees(panel, "It waits for another experiment to end.");
  await look(page, "experiment-waits");
  await press(panel, "Stop");
  await sees(panel, "It was stopped.");
  await other.body.cancel(); // if it were garbage before, Node.js would close its connection, and so end that run

  const post = (mode) => fetch(`${cluster.page}/experiments/run/${mode}/other`, { method: "POST", body: long(""), signal: t.signal });
  await (await post("preview")).text();
  const next = await post("cluster");
  await sees(panel, "No faults are planned.");
  await next.body.cancel();
});

const result = (page) => page.getByRole("region", { name: "Result" });
const brief = (...lines) => small("time: {warmup: 1s, run: 3s}", "workload: {sessions: 4, keys: 2}", ...lines).replace("[us-east, eu-west]", oneNodeEach);
const oneNodeEach = "[{id: us-east, nodes: 1}, {id: eu-west, nodes: 1}]";
const long = (faults) => brief(`faults: [${faults}]`).replace("run: 3s", "run: 10m");
const namespacesOf = async (cluster) =>
  (await (await fetch(`${cluster.page}/admin/v1/client/v4/accounts/local/storage/kv/namespaces`)).json()).result;

async function runOnCluster(page, text) {
  await field(page, "Scenario").fill(text);
  await press(page, "Run on this cluster…");
  await press(page, /^Start/);
}

test("a stopped run's keys count as deleted only once the cluster has none", async (t) => {
  const { cluster, page } = await openTab(t, "?scenario=this-cluster", { expected: /status of (404|5)/ });
  await runOnCluster(page, long("{at: 0s, for: 9m, do: net.isolate, on: eu-west}"));
  await sees(page, /^For another/);
  await link(page, "Go back to stop it").click();
  await chaos(cluster, "disk.full", "us-east-1"); // so that the run cannot delete its namespace
  await press(page, "Stop");
  await sees(result(page), "The cluster has faults, which you can heal in Live. Runs have left their keys in:");
  await chaos(cluster, "heal");
  await sees(result(page), "The cluster has no faults.");
  await eventuallyDeletes(page);
  assert.deepEqual(await namespacesOf(cluster), []);
});

/** Deletes the only namespace that the page offers. A node may still refuse that just after a fault. */
async function eventuallyDeletes(page) {
  for (let isDeleted = false; !isDeleted; ) {
    const response = page.waitForResponse((r) => r.request().method() === "DELETE");
    await answer(page, () => press(page, /^Delete namespace experiment-/));
    isDeleted = (await response).ok();
  }
  await sees(page, "No run has left its keys there.");
}

test("a run that does not pass names its namespace, and its report stays in reach while the server has it", async (t) => {
  const { cluster, page, report } = await openTab(t, "?scenario=this-cluster", { expected: /status of 404/ });
  await runOnCluster(page, brief("faults: [{at: 0s, for: 3s, do: net.isolate, on: eu-west}]", "assert: [{expect: stale_reads, le: 0%}]"));
  await press(page, "Result");
  const [{ title }] = await namespacesOf(cluster);
  await button(page, `Delete namespace ${title}`).waitFor();
  await look(page, "experiment-kept");
  await page.keyboard.press("Escape");
  await link(page, "Go to the report").click();
  await report.getByText(title).first().waitFor();
  await sees(result(page), title);
  await look(page, "experiments-kept");
  await eventuallyDeletes(page);
  assert.deepEqual(await namespacesOf(cluster), []);

  const url = await link(page, "Open report").getAttribute("href");
  await press(page, "Run on this cluster…");
  await button(page, /^Start/).waitFor();
  assert.equal(await link(page, "Previous report").getAttribute("href"), url);
});

test("a report that the server has forgotten is not offered", async (t) => {
  const { cluster, page, report } = await openTab(t, "?scenario=my-steps", { expected: /status of 404|net::ERR_/ });
  await press(page, "Run");
  await report.locator("#steps").waitFor();
  const [file] = await Promise.all([page.waitForEvent("download"), link(page, "Download report").click()]);
  assert.equal(file.suggestedFilename(), "my-steps.html");
  await cluster.stop();
  await start(t, "dev", "--listen", new URL(cluster.page).host, "--regions", 2, "--nodes-per-region", 1);
  await link(page, "Download report").click();
  await sees(page.getByRole("alert"), /The report is gone.* until hearsay stops/);
  await page.reload();
  await sees(page.getByRole("alert"), "The report is gone.");
  assert.equal(await link(page, "Download report").count(), 0);
});

test("a run may set all clocks a minute ahead, and the cluster accepts writes after it", async (t) => {
  const { cluster, page } = await openTab(t, "?scenario=this-cluster", { expected: /status of 404/ });
  await runOnCluster(page, long("{at: 0s, for: 5m, do: clock.step, by: 1m, on: all}"));
  await sees(page, /^([2-9]|\d\d+) s of 600 s$/);
  await link(page, "Go back to stop it").click();
  await press(page, "Stop");
  await sees(result(page), "The cluster has no faults. No run has left its keys there.");
  assert.deepEqual(await namespacesOf(cluster), []);
});

test("Live does not take the page's own run for dead while its request is open", async (t) => {
  const { page } = await openTab(t, "?scenario=this-cluster", { expected: /status of 404/ });
  await runOnCluster(page, long(""));
  const panel = page.getByRole("region", { name: "Experiment" });
  await sees(panel, "No faults are planned.");
  await page.route("**/v1/cluster", async (route) => {
    const json = await (await route.fetch()).json();
    json.experiment.verdict = "No result: the command fell silent at 2 s. It may have been killed.";
    await route.fulfill({ json });
  });
  await sees(panel, "Waiting for news from the run.");
  await link(page, "Go back to stop it").waitFor();
  await page.unrouteAll({ behavior: "wait" });
});

test("a flow takes a fault and a metric from the list, once for a double click", async (t) => {
  const { page, editor, report } = await openTab(t);
  await link(page, "name-is-taken-twice").first().click();
  await editor.fill((await editor.inputValue()).replace("seeds: 5", "seeds: 1").replace("[0s, 5s, 20s]", "[5s]"));
  await page.getByText("Add a fault or a metric").click();
  await button(page, /^Add: Crash nodes/).dblclick();
  await press(page, "Add: Writes that lose a conflict");
  assert.equal((await editor.inputValue()).match(/proc\.crash/g).length, 1);
  await press(page, "Run");
  await report.locator("#results").getByText("Writes that lose a conflict").first().waitFor();
});

test("the offered faults lie within a run that the user has shortened", async (t) => {
  const { page, editor } = await openTab(t, "?scenario=my-scenario");
  await page.getByText("Add a fault or a metric").click();
  for (const [time, want] of [
    ["time: 3s", "at: 500ms, for: 1s"],
    ["time: {warmup: 20s, run: 6s}", "at: 1s, for: 2s"],
    ["time:\n  warmup: 20s\n  run: 1.5s", "at: 200ms, for: 500ms"],
  ]) {
    await editor.fill(small(time));
    await sees(page, `{${want}, do: proc.crash`);
  }
});

test("the page says so if its server has stopped, which leaves no command behind", async (t) => {
  const { cluster, page, editor } = await openTab(t, "?scenario=packet-loss", { expected: /net::ERR_/ });
  await editor.fill(endless);
  await press(page, "Run");
  await sees(page, /of 100000 runs/);
  await cluster.stop(); // it waits for the command
  await sees(page.getByRole("alert"), "The connection to hearsay was lost");
});

test("the static site has no such tab", async (t) => {
  const page = await visit(t, "#experiments");
  await link(page, "Lessons").waitFor();
  assert.equal(await link(page, "Experiments").count(), 0);
});
