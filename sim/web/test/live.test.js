// Tests the live view against real nodes: those of `hearsay dev`, and single ones with their admin ports.

import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import places from "../../../node/wan/latency/regions.json" with { type: "json" };
import {
  button,
  cleanUp,
  directory,
  field,
  freeAddress,
  hearsay,
  look,
  onMap,
  open,
  phone,
  press,
  sees,
  select,
  start,
} from "./harness.js";
import { answer, anyPort, card, chaos, dev, healthy, says, write } from "./live.js";

const namespaces = "/admin/v1/client/v4/accounts/local/storage/kv/namespaces";

/** Starts `hearsay node` on free ports. The flags are given without their dashes, and replace the defaults. */
function startNode(t, flags, ...more) {
  const all = { ballast: 0, cluster: "c", api: anyPort, peer: anyPort, admin: anyPort, monitor: anyPort, ...flags };
  return start(t, "node", ...Object.entries(all).flatMap(([name, value]) => [`--${name}`, value]), ...more);
}

const laptop = { width: 1440, height: 900 };
/** A node can crash between the poll that lists it and the request for its replica. */
const crashes = { expected: /status of 50[03]/ };

/** Polls a condition that the page does not show. The limit only ends a test that hangs. */
async function until(description, holds) {
  for (let polls = 0; !(await holds()); polls++) {
    assert(polls < 600, `gave up waiting until ${description}`);
    await pause(200);
  }
}

/** Opens a sheet, passes it to use, and closes it. */
async function inSheet(page, name, use) {
  await press(page, name);
  await use(card(page, name));
  await page.keyboard.press("Escape");
}

const boxesOf = (page, selector) =>
  page.locator(selector).evaluateAll((all) =>
    all.map((e) => {
      const { x, y, width, height } = e.getBoundingClientRect();
      return { x: x + scrollX, y: y + scrollY, width, height };
    }),
  );

/** Resizes the window, and waits for the frames in which the map measures and places its labels. */
async function resize(page, size) {
  await page.setViewportSize(size);
  for (let i = 0; i < 3; i++) await page.evaluate(() => new Promise(requestAnimationFrame));
}

test("a partition shows two values, and then a conflict", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page, { reducedMotion: "no-preference" });
  await healthy(page, "3 of 3 nodes ready");
  await write(page, "us-east", "world");
  await sees(page, "It reached every node");
  await sees(onMap(page, "ap-northeast"), "world");

  await press(page, "Cut off eu-west");
  await says(page, "eu-west is cut off.");
  await write(page, "us-east", "book");
  await sees(page, "It has reached 2 of 3 nodes");
  await inSheet(page, "Nodes", async (sheet) => {
    await sheet.getByRole("row", { name: /^eu-west-1 eu-west cut off ready ≤\s[\d.]+\ss 1 / }).waitFor();
    await look(page, "live-nodes");
  });
  await write(page, "eu-west", "lamp");
  await sees(onMap(page, "ap-northeast"), "book");
  await inSheet(page, "Replicas", async (sheet) => {
    await sees(sheet.getByRole("row", { name: /^eu-west-1/ }), "lamp");
    await sees(sheet.getByRole("row", { name: /^ap-northeast-1/ }), "book");
    await look(page, "live-partition");
  });

  await press(page, "Reconnect eu-west");
  await sees(page, "It reached every node");
  await sees(card(page, "Conflicts"), "book lost to lamp");
  for (const event of ["eu-west is cut off.", "The partition has ended."]) {
    await sees(card(page, "Events"), event);
  }
  assert.doesNotMatch(await page.locator("main").innerHTML(), /Virginia|Ireland|Tokyo/, "a region has a second name");
  const colourIn = (scope) => scope.getByText("lamp", { exact: true }).evaluate((e) => e.style.background);
  assert.equal(await colourIn(card(page, "Conflicts")), await colourIn(onMap(page, "eu-west")));

  // The binary also has the lessons, and its content policy lets them run.
  await page.getByRole("link", { name: "Lessons" }).click();
  await page.getByRole("link", { name: /^Start/ }).click();
  await button(page, /^Why does/)
    .first()
    .waitFor();
});

const hands = {
  mouse: (control) => control.click(),
  keyboard: (control) => control.press("Space"),
};

for (const [name, use] of Object.entries(hands)) {
  test(`a newcomer gets a stale read, and prevents it with the bookmark: ${name}`, async (t) => {
    const page = await open(t, (await dev(t, 3)).page, { expected: /status of (404|503)/ });
    const reads = card(page, "Read it");
    async function readAt(node, ...texts) {
      await use(button(page, new RegExp(`^Read at ${node}`)));
      for (const text of texts) await sees(reads, text);
    }
    await readAt("eu-west-1", "Write a key first.");

    // The region is cut off before the first write, so it lacks even the namespace.
    await use(button(page, "Cut off ap-northeast"));
    await sees(page.getByRole("link"), "lesson 11");
    await write(page, "us-east", '{"theme":"dark"}');
    await readAt("ap-northeast-1", "ap-northeast-1 returned not found", "Stale: it missed");
    await use(button(page, "Reconnect ap-northeast"));
    await sees(page, "It reached every node");

    await use(button(page, "Cut off ap-northeast"));
    await says(page, "ap-northeast is cut off.");
    await field(page, "Value").fill('{"theme":"light"}');
    await press(page, "Write");
    await sees(onMap(page, "eu-west"), '…"light"}');
    await sees(onMap(page, "ap-northeast"), '…"dark"}');
    await readAt("ap-northeast-1", 'returned …"dark"}', 'Stale: it missed …"light"} from us-east-1.', /≤\s[\d.]+\ss stale/);
    await look(page, "live-stale-read");

    await use(field(page, "Send the bookmark of my last write"));
    await readAt("ap-northeast-1", "ap-northeast-1 lacks your last write");
    await look(page, "live-bookmark");
    await use(button(page, "Reconnect ap-northeast"));
    await sees(page, "It reached every node");
    await readAt("ap-northeast-1", 'returned {"theme":"light"}');
    assert.doesNotMatch(await reads.innerText(), /Stale:/);
    await healthy(page, "3 of 3 nodes ready");
  });
}

test("three concurrent writes to a long, hostile key are two legible conflicts", async (t) => {
  const page = await open(t, (await dev(t, 3)).page, { viewport: laptop });
  await field(page, "Key").fill("<img src=x>\u202e".padEnd(500, "w"));
  await write(page, "us-east", "zero");
  await sees(page, "It reached every node");
  await press(page, "Cut off eu-west");
  await press(page, "Cut off ap-northeast");
  await says(page, "The cluster is split into 3 sides.");
  await write(page, "us-east", "first");
  await write(page, "eu-west", "second");
  await write(page, "ap-northeast", "third");

  // Every pair of writes is a conflict, but which pairs meet depends on the order of arrival. The page gets all three.
  const update = (begins, version) => ({ begins, version, bytes: begins.length, name: "a", at: new Date(0) });
  const [first, second, third] = [update("first", "1"), update("second", "2"), update("third", "3")];
  const key = await field(page, "Key").inputValue();
  const conflicts = [
    [first, third],
    [first, second],
    [second, third],
  ].map(([loser, winner]) => ({ title: "notes", key, loser, winner }));
  await page.route("**/v1/conflicts", (route) => route.fulfill({ json: { conflicts } }));
  await press(page, "Heal all");
  await sees(card(page, "Conflicts"), "first lost to third");
  assert.equal(await card(page, "Conflicts").getByRole("listitem").count(), 2);
  assert.doesNotMatch(await page.locator("main").innerText(), /\u202e|w{41}/);
  await look(page, "live-hostile");
});

test("the conflicts of a deleted namespace do not hide an earlier one", async (t) => {
  const cluster = await dev(t, 2);
  const nodes = firstNodes(cluster);
  const namespace = (...args) => hearsay("kv", "namespace", ...args, "--write", "all", "--api", nodes[0].api);
  const put = (node, title, key) => fetch(`${node.api}/${key}`, { method: "PUT", body: node.id, headers: { "X-KV-Namespace": title } });
  for (const title of ["kept", "gone"]) await namespace("create", title);
  await chaos(cluster, "isolate", "eu-west", "--for", "1h");
  for (let i = 0; i <= 20; i++) for (const node of nodes) await put(node, i === 0 ? "kept" : "gone", `k${i}`);
  await chaos(cluster, "heal");
  const page = await open(t, cluster.page, { expected: /status of 404/ });
  await sees(card(page, "Conflicts"), "“k20” in gone");
  await namespace("delete", "gone", "--skip-confirmation");
  await sees(card(page, "Conflicts"), "“k0” in kept");
});

test("the console is one screen, works by keyboard, and nothing moves when a fault begins", async (t) => {
  const page = await open(t, (await dev(t, 5, 2)).page, crashes);
  async function layouts() {
    const all = [];
    for (const size of [phone.viewport, laptop]) {
      await resize(page, size);
      all.push(
        await boxesOf(page, "#state, .dashboard > *, .map li, .console button:not(.chips > *, .inspect), .chips > *, .lanes li, .plot, .swatches li"),
      );
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollHeight), laptop.height);
    return all;
  }
  await healthy(page, "10 of 10 nodes ready");
  const before = await layouts();

  await button(page, "Cut off ap-northeast").press("Enter");
  await says(page, "ap-northeast is cut off.");
  await write(page, "ap-northeast", "a value that is far too long for the map");
  await write(page, "eu-west", "short");
  assert.deepEqual(await layouts(), before);

  await button(page, "Cut off us-east").focus();
  await page.keyboard.press("Tab"); // the first node's value
  await page.keyboard.press("Tab");
  await page.keyboard.press("Space");
  await says(page, "ap-northeast is cut off. us-east-1 is down.");
  assert.deepEqual(await layouts(), before);
  await look(page, "live-faults");
  await page.keyboard.press("Space"); // the node has kept the focus
  await sees(card(page, "Events"), "us-east-1 has restarted.");

  // Reconnecting one region leaves another one cut off.
  await press(page, "Cut off sa-east");
  await says(page, "ap-northeast and sa-east are cut off.");
  await press(page, "Reconnect ap-northeast");
  await says(page, /^sa-east is cut off\./);
  await sees(card(page, "Conflicts"), "lost to short");
  assert.equal(await card(page, "Conflicts").getByRole("listitem").count(), 1, "creating the namespace twice loses nothing");
  assert.deepEqual(await layouts(), before);
  assert.doesNotMatch(await card(page, "Events").innerText(), /connection|net\.|proc\./);
  await resize(page, phone.viewport);
  await look(page, "live-phone");
  const tooSmall = (await boxesOf(page, ".map button")).filter(({ width, height }) => Math.round(Math.min(width, height)) < 24);
  assert.deepEqual(tooSmall, [], "these buttons are too small to touch");
});

test("no label covers another, whatever the size of the cluster and of the window", async (t) => {
  // Only the layout is tested, so the page gets a made-up list of nodes instead of a cluster of up to 108.
  const cluster = await dev(t, 1);
  const state = await (await fetch(`${cluster.page}/v1/cluster`)).json();
  const page = await open(t, "about:blank");
  await page.route("**/v1/cluster", (route) => route.fulfill({ json: state }));
  const builtIn = places.map((p) => p.name);
  const unknown = places.map((_, i) => `data-centre-${i}`);
  const overlap = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
  const long = "a long text ".repeat(30);
  const experiment = { id: "e", name: long, question: long, verdict: long, reason: long, now: 1, length: 1 };
  const shapes = [
    { names: builtIn, count: 1, nodes: 1 },
    { names: builtIn, count: 5, nodes: 2 },
    { names: builtIn, count: 5, nodes: 2, experiment },
    { names: builtIn, count: 3, nodes: 3, experiment },
    { names: builtIn, count: 5, nodes: 4 },
    { names: builtIn, count: 6, nodes: 5 },
    { names: builtIn, count: 12, nodes: 2 },
    { names: builtIn, count: 12, nodes: 9 },
    { names: unknown, count: 8, nodes: 3 },
  ];
  for (const { names, count, nodes, experiment } of shapes) {
    state.experiment = experiment;
    const regions = names.slice(0, count);
    const node = (region, i) => ({ id: region + i, name: region + i, region, condition: "connected", staleness_seconds: 1 });
    state.summary.nodes = regions.flatMap((region) => Array.from({ length: nodes }, (_, i) => node(region, i)));
    state.links = regions.map((region) => ({ From: region, To: regions[0], Delay: 0 }));
    await page.goto(cluster.page);
    await onMap(page, regions[0]).waitFor();
    for (const size of [phone.viewport, { width: 820, height: 1100 }, { width: 1280, height: 720 }, laptop]) {
      await resize(page, size);
      const labels = await boxesOf(page, ".map li");
      const covered = regions.filter((_, i) => labels.some((other, j) => i !== j && overlap(labels[i], other)));
      assert.deepEqual(covered, [], `${count} regions of ${nodes} nodes in a window of ${size.width} px`);
      const list = page.locator(".map > ul");
      const clipped = await list.evaluate((e) => getComputedStyle(e).overflowY !== "auto" && e.scrollHeight > e.clientHeight);
      assert(!clipped, `${count} regions of ${nodes} nodes reach beyond the map in a window of ${size.width} px`);
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollHeight), laptop.height);
    if (count > 6) await look(page, `live-${count}-by-${nodes}`);
  }
});

test("the web UI follows the latest write, and names its namespace", async (t) => {
  const cluster = await dev(t, 2);
  const put = (namespace, key, body) =>
    fetch(`${cluster.regions[0].nodes[0].api}/${key}`, { method: "PUT", body, headers: { "X-KV-Namespace": namespace } });
  await put("notes", "hello", "world");
  const page = await open(t, cluster.page);
  await sees(onMap(page, "eu-west"), "world");
  await sees(page, "“hello” in notes");
  await put("carts", "mine", "book");
  await sees(page, "“mine” in carts");

  // A key that the user has opened stays.
  await inSheet(page, "Keys", async (sheet) => {
    await select(sheet, "Namespace", "notes");
    await press(sheet, "hello");
  });
  await put("carts", "yours", "lamp");
  await sees(page, "“hello” in notes");
  await press(page, "Follow the latest write");
  await sees(page, "“yours” in carts");
});

/** Converts a text such as "35 ms" to milliseconds. */
const msOf = (text) => parseFloat(text) * { µs: 1e-3, ms: 1, s: 1e3, min: 6e4 }[text.split(/\s/)[1]];

/** Checks a rounded time against limits that follow from the order of events, and so hold on a machine of any speed. */
function assertBetween(text, least, most) {
  // The page rounds a time by up to 1 %, and the limits come from clocks that count whole milliseconds.
  assert(msOf(text) >= 0.99 * least - 2, `${text} is less than ${least} ms`);
  assert(msOf(text) <= 1.01 * most + 2, `${text} is more than ${most} ms`);
}

/** The page lists the regions of a cluster of three in this order. */
const [atUS, atEU, atAP] = [0, 1, 2];
/** No message between these regions is faster than this, in ms. */
const leastDelay = { apToUS: 70, apToEU: 95 };
/** What the page shows if it has no figure. */
const noFigure = "–";
const sampleSeconds = 2;

/** Returns the rate that the page shows for a number of requests in one sample. */
const rateOf = (requests) => String(requests / sampleSeconds);
const arrivalTimes = (page) => page.locator(".lanes li > :last-child").allTextContents();
const firstNodes = (cluster) => cluster.regions.map((r) => r.nodes[0]);

/** Sends requests for the key "hello", and returns the last response. A PUT writes the node's ID and a count from 1. */
async function sendRequests(node, method, times = 1) {
  const headers = { "X-KV-Namespace": "notes" };
  let response;
  for (let i = 0; i < times; i++) {
    response = await fetch(`${node.api}/hello`, { method, headers, body: method === "PUT" ? `${node.id} ${i + 1}` : undefined });
    assert(response.ok, await response.text());
  }
  return response;
}

async function seesEverywhere({ cluster, page }, value) {
  for (const { name } of cluster.regions) await sees(onMap(page, name), value);
}

/**
 * Waits until the staleness of every node shows that it has all writes acknowledged so far. After a fault, seeing the latest
 * value does not prove that: each origin's writes catch up separately, and a write can be visible before earlier ones arrive.
 */
async function caughtUp(cluster) {
  const began = performance.now();
  await until("all nodes have caught up", async () => {
    const waited = (performance.now() - began) / 1000;
    const { summary } = await (await fetch(`${cluster.page}/v1/cluster`)).json();
    return summary.nodes.every((node) => (node.staleness_seconds ?? Infinity) < waited);
  });
}

/** Returns the texts in one column of the table of nodes. */
async function nodesColumn(page, header) {
  let texts;
  await inSheet(page, "Nodes", async (sheet) => {
    await sheet.getByRole("table").waitFor();
    const headers = await sheet.locator("thead tr > *").allTextContents();
    assert(headers.includes(header), `the table of nodes has no column ${header}`);
    texts = await sheet.locator(`tbody tr > :nth-child(${headers.indexOf(header) + 1})`).allTextContents();
  });
  return texts;
}

/** Returns the newest value of each region in a chart, from the tip at its right edge. */
async function newestInChart(page, name) {
  const chart = page.getByRole("img", { name, exact: true });
  await chart.hover({ position: { x: (await chart.boundingBox()).width - 12, y: 50 } });
  const tip = chart.locator("..").locator(".tip");
  await sees(tip, "now");
  return tip.locator("span:last-child").allTextContents();
}

/**
 * Stops the page's clock, so that the test decides which traffic belongs to a sample. Returns a function that ends the
 * current sample by advancing the clock, and returns the figures of each region.
 */
async function sampleByHand(page) {
  const poll = () => page.waitForRequest("**/v1/cluster");
  let clock = Date.now();
  await page.clock.setFixedTime(clock);
  return async () => {
    await poll();
    clock += 1000 * sampleSeconds;
    await page.clock.setFixedTime(clock);
    for (let i = 0; i < 3; i++) await poll();
    const missing = await newestInChart(page, "Missing writes");
    const staleness = await newestInChart(page, "Staleness");
    const rate = await nodesColumn(page, "Requests/s");
    return { rate, missing, staleness };
  };
}

/** A write from the form counts in its region, and cannot be faster than the network. */
async function checkCalm(view) {
  const { cluster, page, sample } = view;
  const readsInEU = 6;
  const began = Date.now();
  await write(page, "ap-northeast", "form");
  await sendRequests(firstNodes(cluster)[atEU], "GET", readsInEU);
  await seesEverywhere(view, "form");
  const arrived = Date.now();

  const { rate, missing } = await sample();
  assert.deepEqual(rate, [0, readsInEU, 1].map(rateOf));
  assert.deepEqual(missing, ["0", "0", "0"]);

  const arrivals = await arrivalTimes(page);
  assertBetween(arrivals[atUS], leastDelay.apToUS, arrived - began);
  assertBetween(arrivals[atEU], leastDelay.apToEU, arrived - began);
  assert.equal(msOf(arrivals[atAP]), 0);
}

/** Injects a fault in ap-northeast, and then writes in us-east. Returns the last value, and when the writes began and ended. */
async function writeDuringOutage({ cluster, page }, { fault, stateLine, writes }) {
  await chaos(cluster, fault, "ap-northeast", "--for", "1h");
  await says(page, stateLine);
  const began = Date.now();
  await sendRequests(firstNodes(cluster)[atUS], "PUT", writes);
  const ended = Date.now();
  const value = `us-east-1 ${writes}`;
  await sees(onMap(page, "eu-west"), value);
  return { value, began, ended };
}

/**
 * Takes a sample while ap-northeast lacks the missed writes, checks its times, and returns it. To check the staleness,
 * it sends one request to each running region, which counts in the next sample.
 */
async function sampleOutage({ cluster, sample }, missed, runningRegions) {
  const leastStaleness = Date.now() - missed.began;
  const during = await sample();
  for (const region of runningRegions) {
    const later = await sendRequests(firstNodes(cluster)[region], "GET");
    assertBetween(during.staleness[region], leastStaleness, 1000 * parseFloat(later.headers.get("Hearsay-Staleness")));
  }
  return during;
}

/** Ends the outage, checks the times at which the missed writes reach ap-northeast, and returns the sample. */
async function healAndSample(view, missed) {
  const { cluster, page, sample } = view;
  const leastWait = Date.now() - missed.ended;
  await chaos(cluster, "heal");
  await seesEverywhere(view, missed.value);
  const arrived = Date.now();
  await caughtUp(cluster);
  const after = await sample();
  assert.deepEqual(after.missing, ["0", "0", "0"]);
  assertBetween((await arrivalTimes(page))[atAP], leastWait, arrived - missed.began);
  await healthy(page, "3 of 3 nodes ready");
  return after;
}

/** A region that is cut off still serves reads, and its figures show what it misses. */
async function checkPartition(view) {
  const { cluster, page } = view;
  const writes = 4;
  const readsInAP = 3;
  const missed = await writeDuringOutage(view, { fault: "isolate", stateLine: "is cut off", writes });
  await sendRequests(firstNodes(cluster)[atAP], "GET", readsInAP);

  const during = await sampleOutage(view, missed, [atUS, atEU, atAP]);
  assert.deepEqual(during.rate, [writes, 0, readsInAP].map(rateOf));
  assert.equal((await arrivalTimes(page))[atAP], "waiting");
  assert.equal((await nodesColumn(page, "Behind"))[atAP], String(writes));

  const after = await healAndSample(view, missed);
  assert.deepEqual(after.rate, [1, 1, 1].map(rateOf), "only the requests of sampleOutage count");
}

/** A region that is down has no figures. */
async function checkCrash(view) {
  const { page } = view;
  const writes = 2;
  const missed = await writeDuringOutage(view, { fault: "kill", stateLine: "is down", writes });

  const during = await sampleOutage(view, missed, [atUS, atEU]);
  assert.deepEqual(during.rate, [rateOf(writes), rateOf(0), noFigure]);
  assert.deepEqual(during.missing, ["0", "0", noFigure]);
  assert.equal(during.staleness[atAP], noFigure);
  assert.equal((await arrivalTimes(page))[atAP], "down");
  assert.equal((await nodesColumn(page, "Behind"))[atAP], noFigure);

  const after = await healAndSample(view, missed);
  assert.deepEqual(after.rate, [1, 1, 0].map(rateOf), "only the requests of sampleOutage count");
}

test("the charts and the arrival times agree with known traffic, also under a partition and a crash", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, "about:blank", crashes);
  await sendRequests(firstNodes(cluster)[atUS], "PUT");
  const view = { cluster, page, sample: await sampleByHand(page) };
  await page.goto(cluster.page);
  await seesEverywhere(view, "us-east-1 1");
  assert.deepEqual((await view.sample()).rate, [0, 0, 0].map(rateOf), "the page itself sends no client requests");

  await checkCalm(view);
  await checkPartition(view);
  await checkCrash(view);
  await look(page, "live-charts");
});

/** Keeps writing ten keys at each of the nodes. Returns a function that stops that, and returns the writes that each node acknowledged. */
function startTraffic(t, nodes) {
  let running = true;
  async function client(node, i) {
    let writes = 0;
    for (; running; writes++) {
      const request = { method: "PUT", body: `${i}:${writes}`, headers: { "X-KV-Namespace": "notes" } };
      const response = await fetch(`${node.api}/k${writes % 10}`, request);
      assert(response.ok, await response.text());
      await pause(100 + 50 * i); // each region has its own rate
    }
    return writes;
  }
  const counts = Promise.all(nodes.map(client));
  function stop() {
    running = false;
    return counts;
  }
  cleanUp(t, stop);
  return stop;
}

test("under traffic through a partition, the page keeps the user's key, and counts what the clients wrote", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, "about:blank");
  await sendRequests(firstNodes(cluster)[atUS], "PUT");
  const view = { cluster, page, sample: await sampleByHand(page) };
  await page.goto(cluster.page);
  await seesEverywhere(view, "us-east-1 1");
  await chaos(cluster, "isolate", "ap-northeast", "--for", "1h");
  await says(page, "ap-northeast is cut off.");
  const stop = startTraffic(t, firstNodes(cluster));
  const title = page.locator(".subject h3");
  async function severalPolls() {
    for (let i = 0; i < 6; i++) await page.waitForResponse("**/v1/cluster");
  }

  await severalPolls();
  const readLastKey = () => fetch(`${firstNodes(cluster)[atAP].api}/k9`, { headers: { "X-KV-Namespace": "notes" } });
  await until("ap-northeast has written every key", async () => (await readLastKey()).ok);
  await press(page, /^Read at ap-northeast-1/);
  await sees(card(page, "Read it"), "ap-northeast-1 returned");
  const readKey = await title.innerText();
  await severalPolls();
  assert.equal(await title.innerText(), readKey);
  assert.match(await card(page, "Read it").innerText(), /ap-northeast-1 returned\s+2:\d+/);
  assert.equal(await page.locator(".outcome").getAttribute("aria-live"), "off", "a screen reader speaks every write");

  await write(page, "us-east", "mine");
  await severalPolls();
  assert.equal(await title.innerText(), "“hello” in notes");

  // On a link without faults, writes arrive in order, so a last one shows that two regions have all writes of each other.
  const [inUS, inEU, inAP] = await stop();
  for (const [from, to] of [
    ["us-east", "eu-west"],
    ["eu-west", "us-east"],
  ]) {
    await write(page, from, `${from[0]} end`);
    await sees(onMap(page, to), `${from[0]} end`);
  }
  const fromForm = 3;
  assert.deepEqual(
    (await view.sample()).missing,
    [inAP, inAP, inUS + inEU + fromForm].map((n) => n.toLocaleString("en-US")),
  );
  await look(page, "live-traffic");

  await chaos(cluster, "heal");
  await seesEverywhere(view, "e end");
  await caughtUp(cluster);
  await sees(card(page, "Conflicts"), "lost to");
  assert.deepEqual((await view.sample()).missing, ["0", "0", "0"]);
  assert.doesNotMatch(await card(page, "Events").innerText(), /conflict/);
});

test("one line describes a partition, and the details are those of cluster status", async (t) => {
  const cluster = await dev(t, 3, 1, "--propagation-bound", "5s");
  const page = await open(t, cluster.page);
  await healthy(page, "3 of 3 nodes ready");
  await hearsay("chaos", "isolate", "ap-northeast", "--for", "1h", "--admin", cluster.page);
  await sees(page.locator("#state.bad"), "ap-northeast is cut off. Writes exceed the propagation bound.");
  await inSheet(page, "Details", async (sheet) => {
    await sees(sheet, "eu-west-1 and us-east-1 have not reached region ap-northeast");
    await sees(sheet, "ap-northeast-1 reaches 1 of 3 members, which is not a majority");
    await sees(sheet, "Writes exceed the bound of 5 s");
    await look(page, "live-isolated");
  });
  await page.getByText("have not reached").waitFor({ state: "detached" });
  await sees(onMap(page, "ap-northeast"), "cut off");
  assert.equal(await page.locator(".map .cut-off").count(), 1);
  await sees(card(page, "Events"), "Writes exceed the propagation bound.");
  await press(page, "Heal all");
  await healthy(page, "3 of 3 nodes ready");
});

test("faults and the profile can be changed", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page);

  // Clicking a link heals the command line's whole partition after a question, but leaves other faults alone.
  await hearsay("chaos", "isolate", "eu-west", "--for", "1h", "--admin", cluster.page);
  await press(page, "Faults");
  await press(page, /^Link from us-east to ap-northeast/);
  assert.equal(await answer(page, () => press(page, /^Link from eu-west to us-east.*cut$/)), "Heal net.isolate on eu-west?");
  await says(page, "us-east → ap-northeast is cut, but writes take a detour.");
  assert.equal(await page.locator(".cut-off").count(), 0);
  await press(page, /^Link from ap-northeast to eu-west/);
  await says(page, "some writes have no detour");
  await press(page, /^Link from ap-northeast to eu-west.*cut$/);
  await says(page, "writes take a detour");
  await press(page, /^Link from eu-west to ap-northeast/);
  await says(page, "ap-northeast cannot receive.");
  await sees(onMap(page, "ap-northeast"), "cannot receive");
  await look(page, "live-one-way");
  await press(page, "Heal all");
  await healthy(page, "3 of 3 nodes ready");

  await inSheet(page, "Faults", async (sheet) => {
    await press(sheet, "Inject");
    await sees(page.locator("#state.bad"), "Injected: disk.slow 200ms on us-east-1.");
    await press(sheet, "Heal us-east-1-disk-slow");
    await sheet.getByText("disk.slow 200ms on us-east-1").waitFor({ state: "detached" });
  });
  await sees(card(page, "Events"), "Healed: disk.slow 200ms on us-east-1.");

  await press(page, "Profile: fast");
  await select(page, "Profile", "workers-kv");
  await sees(page, "caches each read");
});

for (const [how, flags] of [
  ["the cluster's", ["--profile", "workers-kv"]],
  ["a namespace's", []],
]) {
  test(`the map agrees with a read at each node under ${how} profile`, async (t) => {
    const cluster = await dev(t, 3, 1, ...flags);
    const page = await open(t, cluster.page);
    const regions = ["us-east", "eu-west", "ap-northeast"];
    const chip = (region, name) => button(page, `Read at ${region}-1: ${name}`);
    const hides = "old (hides a newer write: new)";

    await write(page, "us-east", "old");
    for (const region of regions) await chip(region, "old").waitFor();
    if (flags.length === 0) await hearsay("kv", "namespace", "profile", "notes", "--set", "workers-kv", "--api", cluster.page);
    const { result } = await (await fetch(`${cluster.page}/nodes/us-east-1${namespaces}`)).json();
    const url = (region) => `${cluster.page}/nodes/${region}-1${namespaces}/${result[0].id}/values/hello`;
    const profileAt = async (region) => (await (await fetch(`${cluster.page}/nodes/${region}-1/admin/v1/why?namespace=notes&key=hello`)).json()).profile;
    for (const region of regions) while ((await profileAt(region)) !== "workers-kv") await pause(50, undefined, { signal: t.signal });

    // Only eu-west caches the old value. The page has watched all nodes, which must not fill a cache.
    assert.equal(await (await fetch(url("eu-west"))).text(), "old");
    await pause(1000); // the profile refuses a second write of a key within a second
    await write(page, "us-east", "new");
    await sees(page, "It is still hidden on 1 of 3 nodes.");
    await sees(page, /^Profile: workers-kv/);
    await sees(onMap(page, "eu-west"), /stale \+ profile/);
    await look(page, "live-hiding");
    for (const [region, name] of [["us-east", "new"], ["eu-west", hides], ["ap-northeast", "new"]]) {
      await chip(region, name).waitFor();
      assert.equal(await (await fetch(url(region))).text(), name.slice(0, 3));
    }

    if (flags.length === 0) {
      await hearsay("kv", "namespace", "profile", "notes", "--set", "fast", "--api", cluster.page);
    } else {
      await chip("eu-west", hides).waitFor({ state: "detached", timeout: 70_000 }); // the cache lasts a minute
    }
    await chip("eu-west", "new").waitFor();
    assert.equal(await (await fetch(url("eu-west"))).text(), "new");
    assert.equal(await page.locator(".hiding").count(), 0);
  });
}

test("the web UI outlives nodes and the cluster", async (t) => {
  const cluster = await dev(t, 3);
  const page = await open(t, cluster.page, { expected: /Failed to load resource/ });
  await write(page, "eu-west", "first");
  await sees(page, "It reached every node");

  // A node that has left is not reported as a problem.
  await fetch(`${cluster.page}/nodes/ap-northeast-1/admin/v1/drain`, { method: "POST" });
  await healthy(page, "2 of 2 nodes ready");
  await sees(onMap(page, "ap-northeast"), "left");

  await hearsay("chaos", "kill", "us-east-1", "--for", "1h", "--admin", cluster.page);
  await sees(page.locator("#state.bad"), "us-east-1 is down. 1 of 2 nodes ready.");
  await write(page, "eu-west", "second");
  await sees(page, "It is on 1 of 1 running node.");

  await press(page, /^Crash eu-west-1/);
  await says(page, "No node is running.");
  await sees(page, "No running node has this key.");
  await press(page, "Write");
  await sees(page, "no node in eu-west is ready");
  await press(page, /^Restart us-east-1/);
  await sees(onMap(page, "us-east"), "first");

  await cluster.stop();
  await sees(page, "No response since");
  await inSheet(page, "Details", (sheet) => sees(sheet, "The latest request failed"));
});

const answerTo = (page, name, reply) => answer(page, () => press(page, name), reply);

async function createNamespace(page) {
  await answerTo(page, "New namespace", "notes");
  await sees(page, "The node listed no keys.");
  await answerTo(page, "New namespace", "notes");
  await sees(card(page, "Keys"), /The request failed: .*already exists/);
}

async function createKey(page) {
  await press(page, "New key");
  await field(page, "Name").fill("a/<b>?");
  await field(page, "Content").fill("néw");
  await look(page, "live-node");
  await press(page, "Write key");
  await sees(onMap(page, "attic"), "néw");
  await button(page, "a/<b>?").waitFor();
}

async function renameAndDeleteNamespace(page) {
  await answerTo(page, "Rename namespace", "memos");
  await sees(page, "“a/<b>?” in memos");
  await answerTo(page, "Delete namespace");
  await field(page, "Namespace").waitFor({ state: "detached" });
}

/** Stops a peer, and checks that it stays on the map after the node has given up connecting to it. */
async function losePeer(page, node, other) {
  await other.stop();
  await sees(page, "connected to 0 of 1 peer");
  const status = async () => (await fetch(`${node.admin}/admin/v1/status`)).json();
  await until("the node no longer lists its peer", async () => !(await status()).peers?.length);
  await page.reload();
  await sees(page, "connected to 0 of 1 peer");
  await sees(onMap(page, "cellar"), "no link");
  await says(page, "a cannot reach b.");
  await look(page, "live-node-alone");
}

test("a node's admin port edits namespaces and keys", async (t) => {
  const data = await directory(t);
  const run = (name, region, flags) => startNode(t, { name, region, data: join(data, name), ...flags });
  const admin = await freeAddress();
  const [node] = await Promise.all([run("a", "attic", { admin }), hearsay("cluster", "init", "--admin", admin, "--wait", "2m")]);
  const other = await run("b", "cellar", { join: node.peer });
  const page = await open(t, node.admin, { expected: /status of 40[04]/ }); // a title twice; a list that meets the deletion
  await sees(page, "a is connected to 1 of 1 peer");
  assert.equal(await button(page, /^(Faults|Crash|Cut off)/).count(), 0);
  await press(page, "Keys");
  await createNamespace(page);
  await createKey(page);
  await renameAndDeleteNamespace(page);
  await losePeer(page, node, other);
});

test("the web UI of a node with tokens takes a token as the password, and obeys its scopes", async (t) => {
  const data = await directory(t);
  const tokens = ["--tokens-file", join(data, "tokens.json")];
  const create = async (name, scope) => (await hearsay("token", "create", name, "--scope", scope, ...tokens)).stdout.trim();
  const ops = await create("ops", "admin");
  const viewer = await create("viewer", "read,metrics");
  const admin = await freeAddress();
  const [node] = await Promise.all([
    startNode(t, { name: "a", region: "attic", data: join(data, "a"), admin }, "--chaos", ...tokens),
    hearsay("cluster", "init", "--admin", admin, "--wait", "2m", "--token", ops),
  ]);
  for (const path of ["/", "/admin/v1/summary", "/admin/v1/chaos/faults"]) assert.equal((await fetch(node.admin + path)).status, 401);

  /** Signs in with a token, tries to create a namespace, and expects the outcome. */
  async function createAs(password, outcome) {
    const page = await open(t, node.admin, { httpCredentials: { username: "", password }, expected: /status of 403/ });
    await says(page, "1 of 1 node ready");
    await sees(page, "It cannot see the values of other nodes.");
    await press(page, "Keys");
    page.once("dialog", (dialog) => dialog.accept("notes"));
    await press(page, "New namespace");
    await sees(page, outcome);
  }

  await createAs(viewer, /The request failed: .*needs the scope write/);
  await createAs(ops, "The node listed no keys.");
});

/** How to inject each fault of `hearsay chaos`, and what the card of eu-west then says. */
const marks = {
  "net.cut": ["eu-west-2 us-east", "net.cut"],
  "net.isolate": ["eu-west", "cut off"],
  "net.partition": ["eu-west-2 us-east,eu-west-1", "net.partition"],
  "net.delay": ["eu-west --by 200ms --jitter 50%", "net.delay 200ms ±50%"],
  "net.bandwidth": ["eu-west --rate 128kbit", "net.bandwidth 0.128Mbit"],
  "net.loss": ["all --p 5%", "net.loss 5%"],
  "disk.slow": ["eu-west-2 --by 20ms", "disk.slow 20ms"],
  "disk.stall": ["eu-west-2", "disk.stall"],
  "disk.full": ["eu-west-2", "disk.full"],
  "clock.step": ["eu-west-2 --by 50ms", "clock.step 50ms"],
  "clock.drift": ["eu-west-2 --ppm 200", "clock.drift 200 ppm"],
  "proc.crash": ["eu-west-2", "down"],
};
/** These faults need a process for each node, so the test only lists them as active. */
const ofProcesses = ["proc.pause", "proc.wipe", "disk.fsync_fail"];

test("the map names every fault with its strength", async (t) => {
  const cluster = await dev(t, 3, 2);
  const page = await open(t, cluster.page, { viewport: laptop, ...crashes });
  const chaos = (command) => hearsay("chaos", ...command.split(" "), "--admin", cluster.page);
  const europe = onMap(page, "eu-west");
  async function inject(name) {
    const [args, mark] = marks[name];
    await chaos(`${name} ${args}`);
    await sees(europe, mark);
  }

  const names = (await chaos("--help")).stdout.match(/(?<=^  )[a-z]+\.\w+/gm);
  assert.deepEqual(names.toSorted(), [...Object.keys(marks), ...ofProcesses].sort());

  for (const name of ["net.delay", "net.bandwidth", "disk.slow"]) await inject(name);
  assert.equal(await europe.locator(".failing").count(), 1, "only the node with the slow disk has an outline");
  assert(await europe.locator("small").evaluateAll((all) => all.every((e) => e.scrollWidth <= e.clientWidth)), "a name is cut short");
  await look(page, "live-three-faults");
  for (const name of Object.keys(marks)) {
    await chaos("heal");
    await sees(europe, "stale");
    await inject(name);
  }
  const faults = ofProcesses.map((name) => ({ id: name, do: name, on: ["eu-west-2"] }));
  await page.route("**/chaos/faults", (route) => route.fulfill({ json: { faults } }));
  for (const name of ofProcesses) await sees(europe, name);
});

test("each click writes another value, and no arrival time includes the step of a clock", async (t) => {
  const cluster = await dev(t, 2, 2);
  const page = await open(t, cluster.page, { viewport: laptop });
  const chaos = (...args) => hearsay("chaos", ...args, "--admin", cluster.page);
  async function clickWrite(value, outcome) {
    await press(page, "Write");
    await sees(page.locator(".writes .outcome", { hasText: value }), outcome);
  }
  await clickWrite("world", "every node in");

  await chaos("clock.step", "eu-west-1", "--by", "20s");
  await sees(onMap(page, "eu-west"), "clock.step");
  await clickWrite("world 2", "It reached every node.");
  await chaos("heal");
  await sees(onMap(page, "eu-west"), "stale");
  assert.doesNotMatch(await page.locator(".arrivals ol").innerText(), /\d/);

  await page.reload();
  await sees(page.locator(".writes .outcome", { hasText: "world 2" }), "It reached every node.");
  assert.equal(await field(page, "Value").inputValue(), "world 3");

  await field(page, "Value").fill("mine");
  await clickWrite("mine", "every node in");
  assert.equal(await field(page, "Value").inputValue(), "mine");
});
