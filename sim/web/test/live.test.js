import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { button, cleanUp, field, freeAddress, hearsay, look, onMap, open, phone, press, sees, select, start } from "./harness.js";

const anyPort = "127.0.0.1:0";
const dev = (t, regions) => start(t, "dev", "--listen", anyPort, "--regions", regions, "--nodes-per-region", 1);
const card = (page, name) => page.getByRole("region", { name });

async function put(page, city, value) {
  await select(page, "Region", city);
  await field(page, "Value").fill(value);
  await press(page, "Put");
}

test("a partition shows two values, and then a conflict", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page, { reducedMotion: "no-preference" });
  await sees(page, "3 of 3 nodes ready, no partitions");
  await put(page, "Virginia", "world");
  await sees(page, "All 3 nodes had it");
  await sees(onMap(page, "Tokyo"), "world");

  await press(page, "Isolate Ireland");
  await sees(page, "4 links partitioned");
  await put(page, "Virginia", "book");
  await sees(page, "2 of 3 nodes have it, waiting for eu-west-1");
  await card(page, "Nodes").getByRole("row", { name: /^eu-west-1 Ireland cut off ready ≤\s[\d.]+\ss 1 .*lacks \d writes? made at us-east-1/ }).waitFor();
  await put(page, "Ireland", "lamp");
  await sees(onMap(page, "Ireland"), "lamp");
  await sees(onMap(page, "Tokyo"), "book");
  await press(page, "Read it as a client");
  await sees(page.getByRole("row", { name: /^Ireland/ }), "“lamp”");
  await sees(page.getByRole("row", { name: /^Tokyo/ }), "“book”");
  await look(page, "live-partition");

  await press(page, "Heal Ireland");
  await sees(page, "All 3 nodes had it");
  await sees(card(page, "Conflicts"), "page / hello: book lost to lamp");
  for (const event of [/^Injected: net.cut from/, "Ireland is cut off.", /^Healed: /, "All regions can reach each other again.", /^A conflict between two writes was resolved at/]) {
    await sees(card(page, "Events"), event);
  }
  const colourIn = (scope) => scope.getByText("lamp", { exact: true }).evaluate((e) => e.style.background);
  assert.equal(await colourIn(card(page, "Conflicts")), await colourIn(onMap(page, "Ireland")));
  await page.setViewportSize(phone.viewport);
  await look(page, "live-phone");

  // The binary also has the lessons, and its content policy lets them run.
  await page.getByRole("link", { name: "Lessons" }).click();
  await page.getByRole("link", { name: /^Start/ }).click();
  await button(page, /^Why does/).first().waitFor();
});

test("the web UI follows the latest write, and names its namespace", async (t) => {
  const cluster = await dev(t, 2);
  const write = (namespace, key, body) => fetch(`${cluster.regions[0].nodes[0].api}/${key}`, { method: "PUT", body, headers: { "X-KV-Namespace": namespace } });
  await write("notes", "hello", "world");
  const page = await open(t, cluster.page);
  await sees(onMap(page, "Ireland"), "world");
  await sees(page, "“hello” in notes");
  await write("carts", "mine", "book");
  await sees(page, "“mine” in carts");

  // A key that the user has opened stays.
  await select(page, "Namespace", "notes");
  await press(page, "hello");
  await write("carts", "yours", "lamp");
  await sees(page, "“hello” in notes");
  await press(page, "Follow the latest write");
  await sees(page, "“yours” in carts");
});

test("the charts count the requests, and show how long writes take to arrive", async (t) => {
  const cluster = await dev(t, 2);
  const page = await open(t, cluster.page);
  // The arrow keys step through a chart's samples, and the tooltip has the value of each region.
  async function samples(name) {
    const chart = page.getByRole("img", { name, exact: true });
    const seen = new Map();
    for (let when; when !== "now"; ) {
      await chart.press("ArrowRight");
      const [title, , virginia, , ireland] = await page.locator(".tip :is(b, span)").allTextContents();
      seen.set((when = title), { virginia, ireland });
    }
    return [...seen.values()];
  }
  const rate = page.getByRole("row", { name: /^us-east-1/ }).getByRole("cell").nth(4);
  await sees(rate, /^0$/);
  const write = () => fetch(`${cluster.regions[0].nodes[0].api}/k`, { method: "PUT", body: "v", headers: { "X-KV-Namespace": "notes", "Hearsay-Write": "all" } });
  for (let i = 0; i < 1000 && !(parseFloat(await rate.textContent()) > 0); i++) await write();
  await sees(rate, /^0$/);
  const requests = await samples("Request rate");
  assert(requests.some((s) => parseFloat(s.virginia) > 0) && !requests.some((s) => parseFloat(s.ireland) > 0), JSON.stringify(requests));
  // No write can cross the Atlantic in less than the emulated delay of 35 ms.
  const times = await samples("Propagation time");
  const arrivals = times.map((s) => s.ireland).filter((text) => text !== "–");
  assert(arrivals.length > 0 && arrivals.every((text) => parseFloat(text) >= 30 || / s$/.test(text)) && times.every((s) => s.virginia === "–"), JSON.stringify(times));
  await look(page, "live-charts");
});

test("a partition is named, and is not green", async (t) => {
  const cluster = await start(t, "dev", "--listen", anyPort, "--regions", 3, "--nodes-per-region", 1, "--propagation-bound", "5s");
  const page = await open(t, cluster.page);
  const healthy = () => sees(page.locator("#state:not(.bad)"), "3 of 3 nodes ready, no partitions");
  await healthy();
  await hearsay("chaos", "isolate", "ap-northeast", "--for", "1h", "--admin", cluster.page);
  await sees(page.locator("#state.bad"), "4 links partitioned");
  await sees(page, /eu-west-1 and us-east-1 have not reached region ap-northeast for about \d+\ss\./);
  await sees(page, /^ap-northeast-1 has not reached region eu-west .* not a majority/);
  await sees(page, /The propagation bound of 5\ss is exceeded/);
  await sees(onMap(page, "Tokyo"), "cut off");
  assert.equal(await page.locator(".map .cut-off").count(), 1);
  await sees(page.getByRole("row", { name: /^us-east-1/ }), /has no news from Tokyo($|;)/);
  await sees(card(page, "Events"), /^The propagation bound was exceeded at/);
  await look(page, "live-isolated");
  await press(page, "Heal all");
  await healthy();
});

test("faults and the profile can be changed", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page);

  // Clicking a link heals the command line's whole partition, but leaves other faults alone.
  await hearsay("chaos", "isolate", "eu-west", "--for", "1h", "--admin", cluster.page);
  await press(page, /^Partition from Virginia to Tokyo/);
  await sees(page, "5 links partitioned");
  await press(page, /^Partition from Ireland to Virginia/);
  await sees(page, "1 link partitioned");
  await sees(page, "Virginia → Tokyo is down in that direction only.");
  assert.equal(await page.locator(".cut-off").count(), 0, "writes take the detour through Ireland");
  await press(page, /^Partition from Tokyo to Ireland/);
  await sees(page, "Virginia → Tokyo has no detour");
  await press(page, /^Partition from Tokyo to Ireland/);
  await sees(page, "1 link partitioned");
  await press(page, /^Partition from Ireland to Tokyo/);
  await sees(page, "Tokyo can send, but cannot receive.");
  await sees(onMap(page, "Tokyo"), "cannot receive");
  await look(page, "live-one-way");
  await press(page, "Heal all");
  await sees(page, "no partitions");

  await press(page, "Inject");
  await press(page, "Heal us-east-1-disk-slow");
  await card(page, "Inject and heal faults").getByText("disk.slow on us-east-1").waitFor({ state: "detached" });
  await sees(card(page, "Events"), "Healed: disk.slow on us-east-1.");

  await select(page, "Profile", "workers-kv");
  await sees(page, "caches each read");
});

test("the web UI outlives nodes and the cluster", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page, { expected: /Failed to load resource/ });
  await put(page, "Ireland", "first");
  await sees(page, "All 3 nodes had it");

  // A node that has left is not reported as a problem.
  await fetch(`${cluster.page}/nodes/ap-northeast-1/admin/v1/drain`, { method: "POST" });
  await sees(page.locator("#state:not(.bad)"), "2 of 2 nodes ready, 1 left, no partitions");
  await sees(page, "it has left the cluster");

  await hearsay("chaos", "kill", "us-east-1", "--for", "1h", "--admin", cluster.page);
  await sees(page.locator("#state.bad"), "1 of 2 nodes ready");
  await sees(page, "it is not running");
  await put(page, "Ireland", "second");
  await sees(page, "waiting for us-east-1");

  await cluster.stop();
  await sees(page, "No response since");
});

test("a node's admin port edits namespaces and keys", async (t) => {
  const data = await mkdtemp(join(tmpdir(), "hearsay-page-"));
  cleanUp(t, () => rm(data, { recursive: true }));
  const run = (name, region, ...more) =>
    start(t, "node", "--ballast", 0, "--cluster", "c", "--name", name, "--region", region, "--data", join(data, name), "--api", anyPort, "--peer", anyPort, "--admin", anyPort, "--monitor", anyPort, ...more);
  const admin = await freeAddress();
  const [node] = await Promise.all([run("a", "attic", "--admin", admin), hearsay("cluster", "init", "--admin", admin, "--wait", "2m")]);
  const other = await run("b", "cellar", "--join", node.peer);
  const page = await open(t, node.admin, { expected: /status of 40[04]/ }); // a title twice; a list that meets the deletion
  await sees(page, "ready, connected to 1 of 1 peer");
  assert.equal(await card(page, "Inject and heal faults").count(), 0);
  async function answer(name, text) {
    page.once("dialog", (dialog) => dialog.accept(text));
    await press(page, name);
  }

  await answer("New namespace", "notes");
  await sees(page, "The node listed no keys.");
  await answer("New namespace", "notes");
  await sees(page, /The request failed: .*already exists/);
  await press(page, "Close");

  const namespaces = `${node.api}/client/v4/accounts/a/storage/kv/namespaces`;
  const result = async (url) => (await (await fetch(url)).json()).result;
  const notes = `${namespaces}/${(await result(namespaces))[0].id}`;
  const extras = { expiration: Math.floor(Date.now() / 1000) + 86400, metadata: { by: "me" } };
  const keys = [{ key: "a/<b>?", value: "old", ...extras }, { key: "binary", value: "/w==", base64: true }];
  for (let i = 10; i < 40; i++) keys.push({ key: `k${i}`, value: "", metadata: { id: 2 ** 60 } });
  await fetch(`${notes}/bulk`, { method: "PUT", body: JSON.stringify(keys), headers: { "Content-Type": "application/json" } });

  await press(page, "List again");
  await press(page, "a/<b>?");
  await page.locator("textarea").fill("néw");
  await look(page, "live-node");
  await press(page, "Save");
  await sees(onMap(page, "attic"), "néw");
  await page.locator("textarea").waitFor({ state: "detached" });
  assert.deepEqual((await result(`${notes}/keys`))[0], { name: "a/<b>?", ...extras });

  await press(page, "binary");
  await sees(page, "not plain text");
  assert(await button(page, "Save").isDisabled());
  await answer("Delete key");
  await button(page, "k38").waitFor(); // it moves up to the first page
  await press(page, "Next keys");
  await press(page, "k39");
  await sees(page, "huge numbers");
  await press(page, "Cancel");

  await field(page, "Keys that begin with").fill("z");
  await press(page, "New key");
  await field(page, "Name").fill("zebra");
  await press(page, "Save");
  await button(page, "zebra").waitFor();

  await answer("Rename", "memos");
  await select(page, "Namespace", "memos");
  await answer("Delete namespace");
  await field(page, "Namespace").waitFor({ state: "detached" });

  // A member stays on the map after the node has given up connecting to it.
  await other.stop();
  await sees(page, "connected to 0 of 1 peer");
  for (let polls = 0; (await (await fetch(`${node.admin}/admin/v1/status`)).json()).peers?.length; polls++) {
    assert(polls < 600, "the node still lists its peer");
    await page.waitForTimeout(200);
  }
  await page.reload();
  await sees(page, "connected to 0 of 1 peer");
  await sees(onMap(page, "cellar"), "not connected");
});

test("the web UI of a node with tokens takes a token as the password", async (t) => {
  const data = await mkdtemp(join(tmpdir(), "hearsay-page-"));
  cleanUp(t, () => rm(data, { recursive: true }));
  const tokens = ["--tokens-file", join(data, "tokens.json")];
  const create = async (name, scope) => (await hearsay("token", "create", name, "--scope", scope, ...tokens)).stdout.trim();
  const [ops, viewer, admin] = [await create("ops", "admin"), await create("viewer", "read,metrics"), await freeAddress()];
  const [node] = await Promise.all([
    start(t, "node", "--ballast", 0, "--cluster", "c", "--region", "attic", "--data", join(data, "a"), "--api", anyPort, "--peer", anyPort, "--admin", admin, "--monitor", anyPort, ...tokens),
    hearsay("cluster", "init", "--admin", admin, "--wait", "2m", "--token", ops),
  ]);
  assert.equal((await fetch(node.admin)).status, 401);
  for (const [password, outcome] of [[viewer, /The request failed: .*needs the scope write/], [ops, "The node listed no keys."]]) {
    const page = await open(t, node.admin, { httpCredentials: { username: "", password }, expected: /status of 403/ });
    await sees(page, "ready, connected to");
    page.once("dialog", (dialog) => dialog.accept("notes"));
    await press(page, "New namespace");
    await sees(page, outcome);
  }
});
