// Tests the page "Is this history possible?". Package sim/consistency/textbook tests the verdicts and the proofs themselves.

import assert from "node:assert/strict";
import test from "node:test";
import { button, hears, idle, look, phone, press, sees, visit } from "./harness.js";

const editor = (page) => page.getByRole("textbox", { name: "History" });
const verdicts = async (page) => (await page.locator(".verdicts b").allTextContents()).join(" ");

test("a clicker leads through the example histories", async (t) => {
  const page = await visit(t, "?present#history", { viewport: { width: 1280, height: 720 } });
  const models = ["Linearizable", "Sequential", "Causal", "FIFO"];
  const answers = ["Linearizable", "Sequential", "Linearizable", "Sequential", "Causal", "FIFO", "Causal", "None of these"];
  for (const [i, answer] of answers.entries()) {
    await idle(page);
    assert.equal(await verdicts(page), "? ? ? ?");
    for (const model of models) {
      assert.equal(await page.locator(".choices .right").count(), 0, "the answer comes early");
      await page.keyboard.press("PageDown");
      await sees(page, `${model}: ${model === answer ? "yes" : "no"}.`);
      await hears(page, `${model}: ${model === answer ? "yes" : "no"}.`);
      assert(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), `example ${i + 1} does not fit the screen`);
      if (model === answer) break;
    }
    await sees(page.locator(".choices .right"), answer);
    if (answer === "Causal") await look(page, `history-${i + 1}`);
    await page.keyboard.press("PageDown");
  }
  await sees(page.locator("h1"), "Glossary");
  for (const proof of ["FIFO: no.", "Causal: no."]) {
    await page.keyboard.press("PageUp");
    await sees(page, proof);
  }
  assert.equal(await verdicts(page), "no no no ?");

  await editor(page).fill("A: W(");
  await idle(page);
  await page.keyboard.press("PageDown");
  assert.equal(await editor(page).inputValue(), "A: W(", "a click has left a text that is still being typed");

  await editor(page).fill("A: W(x)1\nB: W(a)1 W(b)1 W(c)1 W(d)1 W(e)1\nC: R(x)1 R(x)0\nD: W(x)2");
  await page.locator("textarea[aria-invalid=false]").waitFor();
  await press(page, "Causal");
  await sees(page, "Causal: no. For C, any order that respects cause and effect would go in a circle:");
  assert.deepEqual(await page.locator(".cycle li").allTextContents(), [
    "A’s W(x)1 must precede C’s R(x)1, which returns its value.",
    "C’s R(x)1 must precede C’s R(x)0, which C did later.",
    "C’s R(x)0 must precede A’s W(x)1, which overwrites the initial 0.",
  ]);
  await hears(page, (await page.locator(".cycle li").allTextContents()).join(" "));
  const bars = page.locator(".proof rect");
  assert.notEqual(await bars.first().getAttribute("fill"), await bars.last().getAttribute("fill"));
});

test("a typed history is judged, is a link, and outlasts a mistake", async (t) => {
  const page = await visit(t, "#models", { ...phone, colorScheme: "dark" });
  await page.getByRole("link", { name: "Is this history possible?" }).tap();
  const text = "Zoë: W(x)a W(y)b\nMax:       R(x)NIL R(y)b";
  await editor(page).fill(text);
  await idle(page);
  await button(page, "Sequential").tap();
  await sees(page, "You were right.");
  await hears(page, "You were right. The answer is “Sequential”. Sequential: yes.");
  assert.equal(await verdicts(page), "no yes yes yes");
  await sees(page, "Sequential: yes.");
  await press(page, "Linearizable no");
  await page.getByRole("img", { name: "Marked: Zoë’s W(x)a, Max’s R(x)NIL." }).waitFor();
  await look(page, "history-phone");

  await press(page, "Causal yes");
  await page.reload();
  await sees(page, "R(x)NIL → W(x)a → W(y)b → R(y)b");
  assert.equal(await editor(page).inputValue(), text);
  assert.equal(await page.locator(".instant").count(), 4);
  await press(page, "Zoë");
  assert.equal(await page.locator(".instant").count(), 2);

  await press(page, "Next example");
  await page.goBack();
  await sees(page, "R(x)NIL → W(x)a → W(y)b → R(y)b");
  await page.getByRole("link", { name: "without the answer" }).tap();
  await button(page, "Causal ?").waitFor();
  await idle(page);
  assert.equal(await editor(page).inputValue(), text);

  await editor(page).fill(`${text} R(y`);
  await sees(page.getByRole("alert"), "line 2, column 29: expected a closing parenthesis");
  assert.equal(await page.locator(".proof rect").count(), 4);
  assert.equal(await verdicts(page), "? ? ? ?");

  await page.goto(new URL(`#history?model=FIFO&text=A:${"+R(x)0".repeat(100_000)}`, page.url()).href);
  await sees(page.getByRole("alert"), "at most 100 characters");
  await editor(page).fill(text);
  await page.getByRole("alert").waitFor({ state: "detached" });
});

test("a proof says in words what overlaps, and whose operation is meant", async (t) => {
  const page = await visit(t, "#history");
  const show = (text, model) => page.goto(new URL(`#history?${new URLSearchParams({ text, model })}`, page.url()).href);
  for (const [text, order] of [
    ["A: W(x)1\nB: R(x)0", "A’s W(x)1; B’s R(x)0, which overlaps A’s W(x)1."],
    ["A: W(x)1\nB:       R(x)0", "A’s W(x)1; B’s R(x)0."],
  ]) {
    await show(text, "");
    await page.getByRole("img", { name: `In the order in which they begin: ${order}`, exact: true }).waitFor();
  }
  await show("Ann: W(x)1\nBen:       R(x)1\nEve:             R(x)1", "Linearizable");
  await sees(page, "W(x)1 → Ben’s R(x)1 → Eve’s R(x)1");
  await show("Ann: W(x)a\nBen: W(x)b\nCleo: R(x)a R(x)b\nDan: R(x)b R(x)a", "Sequential");
  await sees(page, "Ann’s W(x)a must precede Ben’s W(x)b, because Cleo reads a and then b.");
});

test("a verdict is spoken even if it equals the previous one", async (t) => {
  const page = await visit(t, "#history");
  await page.locator("#status").evaluate((status) => {
    window.spoken = [];
    new MutationObserver(() => window.spoken.push(status.textContent)).observe(status, {
      childList: true,
      characterData: true,
      subtree: true,
    });
  });
  for (const times of [1, 2]) {
    await editor(page).fill(`A: W(x)${times}\nB:        R(x)${times}`);
    await sees(page.locator(".proof"), `R(x)${times}`);
    await idle(page);
    await press(page, "Linearizable");
    await page.waitForFunction((times) => window.spoken.filter((text) => text.startsWith("You were right.")).length === times, times);
  }
});
