// Tests the history of the live view on made-up states, which reach its bounds sooner than a real cluster would.

import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { runnerImport } from "vite";

const load = async (name) => (await runnerImport(join(import.meta.dirname, "../src/live", name))).module;

function state(second, { requests = 0, started = "first", events = {} } = {}) {
  const status = {
    id: "a",
    started,
    events,
    traffic: { requests },
  };
  const nodes = [{ id: "a", name: "a", region: "r", condition: "ready", staleness_seconds: 1, behind: 3, status }];
  return { nodes, links: [], summary: { partition: "" }, faults: [], seen: new Date(1e12 + 1000 * second) };
}

test("the history is bounded", async () => {
  const { observe, span, maxEvents } = await load("history.ts");
  let history;
  for (let second = 0; second < 2 * maxEvents; second += 0.5) history = observe(state(second, { events: { snapshot_needed: 2 * second } }));
  assert.equal(history.samples.length, span + 1);
  assert.equal(history.events.length, maxEvents);
  assert.deepEqual(history.events.at(-1).at, state(2 * maxEvents - 0.5).seen);
});

test("the log reports a partition once, and its end only when the links are healed", async () => {
  const { observe } = await load("history.ts");
  const fault = { id: "f", do: "net.isolate", on: ["r"] };
  function log(faults, cutBy, partition) {
    const links = [{ from: "r", to: "s", cutBy }];
    return observe({ ...state(0), regions: ["r", "s"], faults, links, summary: { partition } }).events.map((e) => e.text);
  }
  assert.deepEqual(log([fault], [], ""), [], "the fault began between the two requests of a poll");
  assert.deepEqual(log([fault], ["f"], "r is cut off."), ["r is cut off."]);
  assert.deepEqual(log([fault], ["f"], ""), ["r is cut off."], "the nodes of r have crashed");
  assert.deepEqual(log([fault], [], ""), ["r is cut off.", "The partition has ended."]);
  assert.equal(log([{ ...fault, on: ["a"] }], [], "").at(-1), "Injected: net.isolate on a.");
});

test("an event of every write does not bury the others", async () => {
  const { observe, repeatAfter } = await load("history.ts");
  let history;
  for (let second = 0; second < (2 * repeatAfter) / 1000; second++) {
    history = observe(state(second, { events: { write_downgraded: second } }));
  }
  assert.equal(history.events.length, 2);
});

test("a node that returns with a new id has not left", async () => {
  const { observe } = await load("history.ts");
  observe(state(0));
  const after = state(1, { started: "second" });
  after.nodes[0].id = "new";
  const log = (cluster) => observe(cluster).events.map((e) => e.text);
  assert.deepEqual(log(after), ["a has restarted."]);
  assert.equal(log({ ...state(2), nodes: [] }).at(-1), "a has left.");
});

test("an event that the page has not watched does not claim its time", async () => {
  const { observe, lookAway } = await load("history.ts");
  const restarted = (second, id) => {
    const cluster = state(second);
    cluster.nodes[0].status.started = id;
    return observe(cluster).events.at(-1);
  };
  observe(state(0));
  assert.equal(restarted(1, "second").late, false);
  assert.equal(restarted(10, "third").late, false, "a slow poll is no break");
  lookAway();
  assert.equal(restarted(20, "fourth").late, true);
});

test("a quoted text is bounded, visible, and cannot reverse its sentence", async () => {
  const { brief, maxQuoted } = await load("api.ts");
  const longest = "😀".repeat(maxQuoted);
  assert.equal(brief(longest), longest);
  assert.equal(brief(`${longest}a`), `${longest}…`);
  assert.equal(brief("a\u202eb"), "a\ufffdb");
  assert.equal((await load("excerpt.ts")).label({ bytes: 1, begins: " " }), "(1 byte)");
});

test("a restarted node counts from zero, and a long pause leaves a gap instead of a wrong rate", async () => {
  const { observe, figuresOf } = await load("history.ts");
  const after = (...args) => figuresOf(observe(state(...args)).samples.at(-1), ["a"]);
  after(0, { requests: 100 });
  assert.deepEqual(after(2, { requests: 120 }), { requests: 10, behind: 3, staleness: 1 });
  assert.deepEqual(after(3, { requests: 120 }), { requests: 0, behind: 3, staleness: 1 });
  assert.equal(after(4, { requests: 5, started: "second" }).requests, 5);
  assert.equal(after(60, { requests: 9, started: "second" }).requests, null);
  assert.equal(after(61, { requests: 12, started: "second" }).requests, 3);
});

test("both directions of a delay are one fault", async () => {
  const { otherFaults } = await load("cluster.ts");
  const delay = (from, to) => ({ do: "net.delay", by: "2s", from: [from], to: [to] });
  const faults = [delay("a", "b"), delay("b", "a"), delay("a", "c")];
  assert.deepEqual(otherFaults({ ...state(0), faults }), ["net.delay 2s between (a) and (b)", "net.delay 2s from a to c"]);
});

test("the map marks a cut within a region, and counts equal faults", async () => {
  const { faultsAt } = await load("cluster.ts");
  const nodes = ["a", "b"].map((region) => ({ name: `${region}-1`, region }));
  const delay = { do: "net.delay", by: "1s", on: ["a"] };
  const faults = [{ do: "net.cut", from: ["a"], to: ["a"] }, delay, { ...delay }];
  const marks = faultsAt({ nodes, regions: ["a", "b"], links: [{}], faults }, nodes[0]);
  assert.deepEqual(new Set(marks), new Set(["net.cut", "2 × net.delay 1s"]));
});

test("the log takes back the end of an experiment that was only silent", async () => {
  const { observe } = await load("history.ts");
  const log = (verdict) => observe({ ...state(0), experiment: { id: "e", name: "x", verdict } }).events.map((e) => e.text);
  const running = "The experiment “x” is running.";
  observe(state(0));
  assert.deepEqual(log(), [running]);
  assert.deepEqual(log("Silent at 2 s."), [running, "The experiment “x” has ended. Silent at 2 s."]);
  assert.deepEqual(log(), [running]);
  log("Silent at 9 s.");
  assert.deepEqual(log("Passed."), [running, "The experiment “x” has ended. Passed."]);
});
