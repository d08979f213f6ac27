// A student loses no work, is never stuck, and is offered nothing that contradicts the text.

import assert from "node:assert/strict";
import test from "node:test";
import { button, digest, field, idle, legible, linkTo, onMap, press, sees, select, visit } from "./harness.js";

const tasks = (page) => page.getByRole("region", { name: "Tasks" });
const actions = (page) => page.getByRole("list", { name: "Your actions" }).getByRole("listitem");

async function act(scope, name) {
  await press(scope, name);
  await idle(scope.page?.() ?? scope);
}

for (const file of ["engine.wasm.gz", "worker.js", "lessons.json"]) {
  test(`a failed download of ${file} can be repeated`, async (t) => {
    const page = await visit(t, "", { expected: /ERR_FAILED/, serviceWorkers: "block" });
    await page.context().route(`**/${file}`, (route) => route.abort());
    await page.goto(new URL("?again#near-and-far?setting=all", page.url()).href);
    await sees(page, /Check your connection/);
    await press(page, "Try again");
    await sees(page, /Check your connection/);
    await page.context().unrouteAll();
    await press(page, "Try again");
    await sees(page, "The cost.");
  });
}

test("“Start again” repeats a failed download too", async (t) => {
  const page = await visit(t, "", { expected: /ERR_FAILED/, serviceWorkers: "block" });
  await page.route("**/engine.wasm.gz", (route) => route.abort());
  await page.goto(new URL("?again#sandbox", page.url()).href);
  await sees(page, /Check your connection/);
  await page.unrouteAll();
  await page.getByRole("link", { name: "Start again" }).click();
  await sees(page, "Your turn");
});

test("the actions in a sandbox survive a look at another task and at a solution", async (t) => {
  const page = await visit(t, "#sandbox");
  await act(page, "Causal session");
  await act(page, "Read");
  const own = await digest(page);

  await act(tasks(page), "Task 3");
  assert.equal(await actions(page).count(), 0);
  await act(tasks(page), /^Task 1/);
  assert.equal(await digest(page), own);

  await tasks(page).getByText("A hint").click();
  await act(tasks(page), "Show a solution");
  assert.equal(await actions(page).count(), 0);
  await page.goBack();
  await actions(page).waitFor();
  assert.equal(await digest(page), own);
  await sees(tasks(page), "Task 1 of"); // although this attempt has solved it
});

test("a task is solved only if Ken gets no old page, and it names the cost", async (t) => {
  const page = await visit(t, "#sandbox");
  await act(tasks(page), "Task 2");
  await act(page, "Acknowledged by all");
  await sees(tasks(page), "Not yet. Ken reads the key “page” in São Paulo and gets “Ken’s”.");
  await act(page, "Quorums");
  await sees(tasks(page), "Solved.");
  await sees(tasks(page), "The cost is availability.");
});

test("a task names actions as their buttons do", async (t) => {
  const page = await visit(t, "#sandbox");
  await act(tasks(page), "Task 3");
  await select(page, "Fault", "Isolate");
  await act(page, "Inject");
  await sees(tasks(page), "“Isolate” is not allowed here, only “Read” and “List”.");
});

test("under quorums, the sandbox offers no list, and its cards stay at their places", async (t) => {
  const page = await visit(t, "#sandbox", { viewport: { width: 1280, height: 720 } });
  await button(page, "List").waitFor();
  await act(page, "Quorums");
  assert.equal(await button(page, "List").count(), 0);
  await legible(page, "sandbox-quorums");
  const leaders = await page.locator(".scene .map > svg > line").evaluateAll((all) => all.map((line) => line.getTotalLength()));
  assert.equal(leaders.length, 5);
  assert(Math.max(...leaders) < 100, `a card is ${Math.max(...leaders)} px from its place`);
});

test("a node that has changed since it responded says what it has told", async (t) => {
  const page = await visit(t, "#enough-replicas?setting=w1-r5");
  await idle(page);
  await press(page, "To the end");
  await sees(onMap(page, "Tokyo"), "told Ken “old”");
  assert.doesNotMatch(await onMap(page, "Virginia").innerText(), /told Ken/);
});

test("two sites on one host keep their own progress", async (t) => {
  const page = await visit(t, "#models");
  const other = new URL("../elsewhere/", page.url()).href;
  await page.getByRole("link", { name: "Contents" }).click();
  await sees(page, /^1 of \d+ finished/);
  const first = page.url();

  await page.goto(other);
  await sees(page, /^0 of \d+ finished/);
  await page.goto(`${other}#glossary`);
  await page.getByRole("link", { name: "Contents" }).click();
  page.once("dialog", (dialog) => dialog.accept());
  await press(page, "Forget my progress");
  await sees(page, /^0 of \d+ finished/);
  await page.goto(first);
  await sees(page, /^1 of \d+ finished/);
});

test("a bookmark adds to the chosen model, and the list of actions shows it", async (t) => {
  const page = await visit(t, "#sandbox?setting=bounded-staleness");
  await press(page, "To the end");
  await press(page.getByRole("log"), /Ann writes “four”/);
  await select(page, "Place", "São Paulo");
  await field(page, "with a bookmark").check();
  await act(page, "Read");
  await sees(actions(page), "Read page: Ann in São Paulo, with a bookmark");
  await sees(page.locator(".badges .guaranteed"), "bounded staleness");
  await act(page, "Single primary");
  assert.doesNotMatch(await actions(page).innerText(), /bookmark/);
});

test("progress is forgotten only after a question, and a second tab does not bring it back", async (t) => {
  const page = await visit(t, "#models");
  await page.getByRole("link", { name: "Contents" }).click();
  const [other] = await Promise.all([page.waitForEvent("popup"), page.evaluate(() => void open(location.href))]);
  await sees(other, /^1 of \d+ finished/);

  page.once("dialog", (dialog) => dialog.dismiss());
  await press(page, "Forget my progress");
  assert.match(await page.locator("#tally").textContent(), /^1 of/);
  page.once("dialog", (dialog) => dialog.accept());
  await press(page, "Forget my progress");
  await sees(other, /^0 of \d+ finished/);
  await other.evaluate(() => (location.hash = "glossary"));
  await other.getByRole("link", { name: "Contents" }).click();
  await sees(other, /^1 of \d+ finished/);
  await sees(page, /^1 of \d+ finished/);
});

test("another future stays with its task", async (t) => {
  const read = { do: "get", at: 3000, node: 0, key: "page" };
  const page = await visit(t, `${linkTo("sandbox", "eventual", [read])}&task=2`);
  await act(page, "Inject");
  await sees(page, "You changed the past");
  await act(tasks(page), "Task 4");
  await sees(tasks(page), "Task 4 of");
  assert.equal(await page.getByText("You changed the past").count(), 0);
  await act(tasks(page), "Task 2");
  await act(page, "Switch to it");
  await sees(actions(page), "Read page");
});

test("a solution that was shown is not the student's, even after a reload", async (t) => {
  for (const id of ["break-it", "sandbox"]) {
    const page = await visit(t, `#${id}`);
    await page.getByText("A hint").click();
    await act(page, "Show a solution");
    await sees(page, "This is one solution.");
    await page.reload();
    await press(page, "To the end");
    await sees(page, "This is one solution.");
    assert.equal(await button(page, "Task 1 (finished)").count(), 0);
  }
});
