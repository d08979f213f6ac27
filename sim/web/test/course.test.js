// Plays everything in lessons.json from the first click to the last, and tests the pages around the lessons.
// Each lesson is played in one of three modes, in rotation. With MODES=all it is played in all three.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "node:test";
import { button, field, hears, idle, look, phone, press, sees, select, visit } from "./harness.js";

const lessons = JSON.parse(await readFile(join(process.env.SITE, "lessons.json")));

const link = (scope, name) => scope.getByRole("link", { name });
const inContents = (page, id) => page.locator(`.contents a[href="#${id}"]`);
const onward = (page) => link(page, /^Next: /);

/** Moves the focus to target with the Tab key, in the direction in which it lies. It fails if that takes more than maxTabs. */
async function tabTo(target, maxTabs) {
  function direction(e) {
    if (e === document.activeElement) return "";
    const focusIsAfter = e.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING;
    return focusIsAfter ? "Shift+Tab" : "Tab";
  }
  for (let tabs = 0; ; tabs++) {
    const key = await target.evaluate(direction);
    if (!key) return;
    assert(tabs < maxTabs, `${target} is more than ${maxTabs} tabs away`);
    await target.page().keyboard.press(key);
  }
}

// The most tabs that it may take to reach a control.
const nearby = 8; // the next thing to do within a lesson
const onPage = 50;
const inHeader = 100; // from the end of a page

const pointer = { choose: (target, label) => target.selectOption({ label }) };

// A mode says how the learner operates the page, and whether the learner guesses right.
const modes = {
  desktop: { ...pointer, options: {}, right: true, use: (target) => target.click() },
  phone: { ...pointer, options: { ...phone, colorScheme: "dark" }, right: false, use: (target) => target.tap() },
  keyboard: {
    options: {},
    right: true,
    async use(target, maxTabs = onPage) {
      await tabTo(target, maxTabs);
      await target.page().keyboard.press("Enter");
    },
    async choose(target, label) {
      await tabTo(target, onPage);
      const index = (await target.locator("option").allTextContents()).indexOf(label);
      for (const key of ["Home", ...Array(index).fill("ArrowDown")]) await target.page().keyboard.press(key);
    },
  },
};

/** Checks that whatever is red because it went wrong also has a cross, and words for a screen reader (WCAG 1.4.1). */
async function checkMarks(page) {
  const unmarked = await page.locator(".learn").evaluate((root) => {
    const red = [...root.querySelectorAll('.diagram text[fill="var(--bad)"]')].filter((e) => !e.textContent.includes("✗"));
    const odd = [...root.querySelectorAll(".odd")].filter((e) => !/✗.*Problem/.test(getComputedStyle(e, "::before").content));
    return [...red, ...odd].map((e) => e.textContent);
  });
  assert.deepEqual(unmarked, []);
}

/** Checks that a step back and a step forward are spoken (WCAG 4.1.3). */
async function checkSteps(page) {
  for (const step of ["Step back", "Step forward"]) {
    await button(page, step).dispatchEvent("click"); // leaves the focus and the scroll position alone
    const [time, caption] = await page.locator(".clock, .caption p > span").allTextContents();
    await hears(page, `${time}. `);
    await hears(page, caption);
  }
}

// A player takes one kind of lesson up to the link to the next page. It calls `see` at each point that is worth a look.
const players = {
  async lesson(page, lesson, mode, see) {
    const [first, ...others] = lesson.settings;
    const questions = [lesson.opening, { ...lesson.question, ...first }, lesson.check].filter(Boolean);
    const open = page.locator(".choices:has([aria-disabled=false])");
    const conclusion = page.locator(".conclusion");
    let read = "";
    for (let step = 1; ; step++) {
      assert(step <= questions.length + others.length, `${lesson.id} does not end`);
      await idle(page);
      await open.or(conclusion).first().waitFor();
      if (await open.isVisible()) {
        const asked = await open.locator("legend").textContent();
        const { choices, answer, explanation } = questions.find((q) => q.text === asked);
        const guess = mode.right ? answer : (answer + 1) % choices.length;
        await mode.use(button(open, choices[guess].text), step === 1 ? undefined : nearby);
        await sees(conclusion, mode.right ? "You were right." : "Not this time.");
        await hears(page, mode.right ? "You were right." : "Not this time.");
        await hears(page, await page.locator(".caption p > span").textContent());
        for (const paragraph of explanation.split("\n")) await sees(conclusion, paragraph);
        if (step === 1) await checkSteps(page);
      } else {
        const setting = new URLSearchParams(page.url().split("?")[1]).get("setting");
        await hears(page, `${others.find((s) => s.id === setting).label}. `);
      }
      if (await conclusion.locator(".cost").isVisible()) {
        await sees(conclusion.locator(".cost"), /before\d/);
        if (mode.options.hasTouch) await mode.use(button(page, "To the explanation ↓"));
        const { y } = await page.locator(".fix, .fix-again").filter({ visible: true }).last().boundingBox();
        assert(y >= 0 && y < page.viewportSize().height, `the setting of ${lesson.id} is out of view`);
      }
      read += await page.locator(".learn").textContent();
      await checkMarks(page);
      await see(step);
      if (await onward(page).isVisible()) break;
      await mode.use(conclusion.locator(".primary"), nearby);
    }
    const paragraphs = [...questions, ...others].flatMap((part) => part.explanation.split("\n"));
    for (const text of [lesson.story, lesson.cost?.text, ...paragraphs].filter(Boolean)) {
      assert(read.includes(text), `${lesson.id} never showed "${text}"`);
    }
  },

  async sandbox(page, { tasks, settings }, mode, see) {
    const card = page.getByRole("region", { name: "Tasks" });
    for (const [i, { text, solution }] of tasks.entries()) {
      if (i > 0) await mode.use(button(card, "Next task"));
      await sees(card, text);
      await sees(card, "Not yet.");
      if (solution.actions) {
        await mode.use(card.getByText("A hint"));
        await mode.use(button(card, "Show a solution"));
      } else {
        await mode.use(button(page, settings.find((s) => s.id === solution.setting).label));
      }
      await sees(card, solution.actions ? "This is one solution." : "Solved.");
      await hears(page, solution.actions ? "This is one solution." : "Solved.");
      await checkMarks(page);
      if (i === 0) await see("task");
    }
  },

  async break(page, { nodes, rules }, mode, see) {
    const names = { "net.cut": "Partition one way", "net.delay": "Slow one way", "clock.step": "Clock ahead" };
    await mode.use(button(page, "Run the scene"));
    await sees(page, "Not yet.");
    await hears(page, "Not yet.");
    await mode.use(button(page, "Rewind and try again"));
    for (const fault of rules.solution) {
      await idle(page);
      await mode.choose(field(page, "Fault"), names[fault.do]);
      await mode.choose(field(page, fault.to === undefined ? "Node" : "From"), nodes[fault.node].name);
      if (fault.to !== undefined) await mode.choose(field(page, "To"), nodes[fault.to].name);
      await mode.use(button(page, "Inject"));
    }
    await sees(page, `${rules.faults} of ${rules.faults} fault`);
    await mode.use(button(page, "Run the scene"));
    await sees(page, "You won.");
    await hears(page, "You won.");
    await checkMarks(page);
    await see("won");
  },
};

for (const [turn, [name, mode]] of Object.entries(modes).entries()) {
  test(`from the first click to the last: ${name}`, async (t) => {
    const page = await visit(t, "", mode.options);
    await inContents(page, lessons[0].id).waitFor();
    await look(page, `${name}-contents`);
    for (const lesson of lessons.filter((_, i) => process.env.MODES === "all" || i % Object.keys(modes).length === turn)) {
      await t.test(lesson.id, async () => {
        await mode.use(link(page.getByRole("banner"), "Lessons"), inHeader);
        await mode.use(inContents(page, lesson.id));
        await sees(page.locator("h1:focus"), lesson.title);
        await sees(page.locator("hgroup"), lesson.concept);
        await players[lesson.kind](page, lesson, mode, (point) => look(page, `${name}-${lesson.id}-${point}`));
        const next = await onward(page).getAttribute("href");
        await mode.use(onward(page));
        await page.waitForURL((url) => url.hash === next);
        await page.locator("h1:focus").waitFor();
        await mode.use(link(page.getByRole("banner"), "Lessons"));
        await inContents(page, lesson.id).getByRole("img", { name: "finished" }).waitFor();
      });
    }
    for (const id of ["models", "glossary", "beyond"]) {
      await mode.use(link(page.getByRole("banner"), "Lessons"), inHeader);
      await mode.use(inContents(page, id));
      await onward(page).waitFor();
      await look(page, `${name}-${id}`);
    }
  });
}

test("the map and the lesson on CAP lead to the single primary", async (t) => {
  const page = await visit(t);
  for (const address of ["#models", "#the-broken-cable?setting=max-staleness"]) {
    await page.goto(new URL(address, page.url()).href);
    await link(page.locator(".model, .conclusion"), /sandbox/).click();
    await page.waitForURL(/#sandbox\?setting=primary$/);
    await page.locator(".sandbox .timebar").waitFor();
  }
});

test("each model links to a lesson, and so does each term of the glossary", async (t) => {
  const page = await visit(t, "#models");
  await onward(page).waitFor();
  assert.equal(await link(page.locator(".model"), /^Lesson\s\d+$/).count(), await page.locator(".model").count());
  const models = await page.locator(".model h2").allTextContents();
  const defined = lessons.flatMap(({ terms = [] }) => terms.map((term) => term.name));
  for (const model of models) assert(defined.includes(model), `the glossary lacks ${model}`);
  await page.goto(new URL("#glossary", page.url()).href);
  for (const name of ["Consistency model", "History", "Primary"]) await page.locator("dt").getByText(name, { exact: true }).waitFor();
  for (const { id, terms = [] } of lessons) {
    for (const { definition } of terms) {
      assert.equal(await link(page.locator(".glossary > div", { hasText: definition })).getAttribute("href"), `#${id}`);
    }
  }
});

test("the last page relates each topic to lessons that exist", async (t) => {
  const page = await visit(t, "#beyond");
  await onward(page).waitFor();
  const targets = await page.locator('.beyond a[href^="#"]').evaluateAll((all) => all.map((a) => a.hash.slice(1)));
  assert.equal(targets.filter((id) => lessons.some((l) => l.id === id)).length, 6);
});

test("the contents name each concept, and letter the appendix", async (t) => {
  const page = await visit(t);
  for (const { id, concept } of lessons) await sees(inContents(page, id), concept);
  const labels = await page.locator(".contents .number:not(:empty)").allTextContents();
  assert.equal(labels.join(" "), "1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 A B");
});

test("the introduction loads the engine, and progress outlasts a reload", async (t) => {
  const page = await visit(t);
  await page.waitForFunction(() => performance.getEntriesByType("resource").some((r) => r.name.endsWith("/engine.wasm.gz")));
  await link(page, `Start: ${lessons[0].title}`).click();
  await players.lesson(page, lessons[0], modes.desktop, () => {});
  await link(page, "Contents").click();
  await sees(page, /^1 of \d+ finished/);
  await page.reload();
  await link(page, `Continue: ${lessons[1].title}`).waitFor();
  page.once("dialog", (dialog) => dialog.accept());
  await press(page, "Forget my progress");
  await sees(page, /^0 of \d+ finished/);
  await page.reload();
  await sees(page, /^0 of \d+ finished/);
});

const storageProblems = {
  denied: () =>
    Object.defineProperty(window, "localStorage", {
      get() {
        throw new DOMException("Access is denied", "SecurityError");
      },
    }),
  damaged: () => localStorage.setItem("hearsay.finished/some/directory", "{"),
};

for (const [problem, script] of Object.entries(storageProblems)) {
  test(`progress lasts for one visit if localStorage is ${problem}`, async (t) => {
    const page = await visit(t, "#models");
    await page.addInitScript(script);
    await page.reload();
    await link(page, "Contents").click();
    await sees(page, /^1 of \d+ finished/);
  });
}

test("the hints of the sandbox lead to solutions", async (t) => {
  const page = await visit(t, "#sandbox");
  const card = page.getByRole("region", { name: "Tasks" });
  async function act(scope, name) {
    await press(scope, name);
    await idle(page);
  }
  const goToFour = () => press(page.getByRole("log"), /Ann writes “four”/);
  await act(card, "Task 3");
  await act(page, "Causal session");
  await sees(card, "Not yet.");
  await goToFour();
  await select(page, "Place", "São Paulo");
  await act(page, "Read");
  await sees(card, "Solved.");

  await act(card, "Next task");
  await sees(card, "Task 4 of");
  await press(page, "To the start");
  await select(page, "Fault", "Clock ahead");
  await act(page, "Inject");
  await sees(card, "Not yet.");
  await goToFour();
  await press(page, "Step forward");
  await select(page, "Person", "Ken");
  await act(page, "Write");
  await sees(card, "Solved.");
});
