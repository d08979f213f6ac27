// Uses the web UI of the Compose cluster. deploy/cluster-test starts that cluster.

import assert from "node:assert/strict";
import test from "node:test";
import { button, exec, field, hearsay, look, onMap, open, press, sees } from "./harness.js";

const url = "http://127.0.0.1:8700";
// When a container stops or starts, its network interface changes for a few seconds, and Chromium aborts the requests in flight.
const unavailable = /status of 50[0234]|ERR_NETWORK_CHANGED/;
const says = (page, text) => sees(page.locator("#state"), text);

async function write(page, value, outcome) {
  await field(page, "Value").fill(value);
  await press(page, "Write");
  await sees(onMap(page, "us-east"), value);
  await sees(page, outcome);
}

test("a visitor cuts a region off, reads a stale value, heals, and opens a lesson", async (t) => {
  const page = await open(t, url);
  await says(page, "9 of 9 nodes ready");
  await write(page, "book", "It reached every node");
  await press(page, "Cut off ap-northeast");
  await says(page, "ap-northeast is cut off.");
  await write(page, "lamp", "It has reached 6 of 9 nodes");
  await press(page, /^Read at ap-northeast-1/);
  await sees(page, "Stale: it missed");
  await look(page, "compose-stale-read");
  await press(page, "Reconnect ap-northeast");
  await sees(page, "It reached every node");

  await page.getByRole("link", { name: "Lessons" }).click();
  await page.getByRole("link", { name: /^Start/ }).click();
  await button(page, /^Why does/)
    .first()
    .waitFor();
  await look(page, "compose-lesson");
});

test("the tab Experiments runs a simulation, and a scenario on the containers", async (t) => {
  const page = await open(t, `${url}/#experiments`, { expected: /status of 404/ }); // a run deletes its namespace
  const report = page.frameLocator("iframe");
  const link = (name) => page.getByRole("link", { name, exact: true });
  await sees(page.getByRole("listitem").filter({ has: link("both-sides-of-a-cut-write") }), "also runs on this cluster");
  await link("both-sides-of-a-cut-write").click();
  await press(page, "Run");
  await report.getByText("46.4 ± 3.5 %").waitFor(); // as in the README

  await link("All experiments").click();
  await link("this-cluster").click();
  await press(page, "Run on this cluster…");
  await press(page, /^Start/);
  await says(page, "ap-northeast is cut off.");
  await link("Go to the report").click();
  await report.getByRole("img", { name: /Reads that miss/ }).waitFor();
  await report.getByRole("heading", { name: /Passed/ }).waitFor();
});

test("a stopped container is shown as down, and the page keeps working", async (t) => {
  const page = await open(t, url, { expected: unavailable });
  await exec("docker", ["compose", "stop", "us-east-1"]);
  await says(page, "us-east-1 is down");
  await write(page, "desk", "It is on 8 of 8 running nodes");
  await look(page, "compose-stopped");
  await exec("docker", ["compose", "start", "us-east-1"]);
  await says(page, "9 of 9 nodes ready");
});

test("a paused container is shown as down, and the page keeps working", async (t) => {
  const page = await open(t, url, { expected: unavailable });
  await exec("docker", ["compose", "pause", "eu-west-1"]);
  try {
    await says(page, "eu-west-1 is down");
    await write(page, "rug", "It is on 8 of 8 running nodes");
  } finally {
    await exec("docker", ["compose", "unpause", "eu-west-1"]);
  }
  await says(page, "9 of 9 nodes ready");
});

const stops = {
  async Stop(page) {
    await page.getByRole("link", { name: "Go back to stop it" }).click();
    await press(page, "Stop");
    await press(page, "Run on this cluster…"); // it waits for the end of the run
    await button(page, /^Start/).waitFor();
  },
  async "the end of the console"() {
    await exec("docker", ["compose", "stop", "console"]);
    await exec("docker", ["compose", "up", "--detach", "--no-deps", "console"]);
    await hearsay("cluster", "ready", "--wait", "1m"); // Compose 1 has no --wait
  },
};

for (const [name, stop] of Object.entries(stops)) {
  test(`a run that pauses a node leaves no fault and no namespace after ${name}`, async (t) => {
    const page = await open(t, `${url}/#experiments?scenario=this-cluster`, { expected: /status of (404|50[0234])|net::ERR_/ });
    const editor = field(page, "Scenario");
    const pause = "{at: 0s, for: 30s, do: proc.pause, on: eu-west-1}";
    await editor.fill((await editor.inputValue()).replace(/\{at: 10s.*/, pause));
    await press(page, "Run on this cluster…");
    await press(page, /^Start/);
    await sees(onMap(page, "eu-west"), "proc.pause");
    await stop(page);
    assert.doesNotMatch((await hearsay("chaos", "list")).stdout, /proc\.pause/);
    assert.doesNotMatch((await hearsay("kv", "namespace", "list")).stdout, /experiment-this-cluster/);
    await hearsay("cluster", "ready", "--wait", "1m");
  });
}

test("a run wipes a container, which then has the data again", async (t) => {
  const page = await open(t, `${url}/#experiments?scenario=this-cluster`, { expected: /status of (404|50[0234])|net::ERR_/ });
  const editor = field(page, "Scenario");
  await editor.fill((await editor.inputValue()).replace(/\{at: 10s.*/, "{at: 2s, for: 3s, do: proc.wipe, on: eu-west-2}"));
  await press(page, "Run on this cluster…");
  await press(page, /^Start/);
  await says(page, "eu-west-2 is down");
  await page.getByRole("link", { name: "Go to the report" }).click({ timeout: 180_000 });
  await page.frameLocator("iframe").getByRole("heading", { name: /Passed/ }).waitFor();
  await sees(page, "The cluster has no faults.");
  await hearsay("cluster", "ready", "--wait", "1m");
});

test("a scenario that would wipe half of the containers is refused before it starts", async (t) => {
  const page = await open(t, `${url}/#experiments?scenario=this-cluster`);
  const editor = field(page, "Scenario");
  const wipes = "{at: 2s, for: 3s, do: proc.wipe, on: eu-west}\n  - {at: 10s, for: 3s, do: proc.wipe, on: ap-northeast}";
  await editor.fill((await editor.inputValue()).replace(/\{at: 10s.*/, wipes));
  await press(page, "Run on this cluster…");
  await sees(page, "so wipe less than half");
  assert.equal(await button(page, /^Start/).count(), 0);
});

test("an experiment shows its name and its values, and a heal leaves it not checked", async (t) => {
  const page = await open(t, url, { expected: /ERR_NETWORK_CHANGED/ });
  const run = hearsay("chaos", "run", "sim/web/test/isolation.yaml", "--target", "dev", "--report", "none");
  const ended = assert.rejects(run, { code: 13, stdout: /Not checked: at .* healed the fault net.isolate on ap-northeast-1/ });
  const panel = page.getByRole("region", { name: "Experiment" });
  await sees(panel, /^For another \d+ s: isolation on ap-northeast/);
  // The map may stay for ten seconds on a key that only one side of the partition has.
  await sees(onMap(page, "us-east").or(onMap(page, "ap-northeast")), /^c\d+:\d+$/);
  await press(page, "Reconnect ap-northeast");
  await ended;
  await sees(panel, /^Not checked/);
  await sees(panel, "healed the fault");
});
