// A download that fails or hangs ends in the offline copy, or in a message with "Try again".

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import test from "node:test";
import { button, cleanUp, digest, look, press, sees, visit } from "./harness.js";

const signIn = { contentType: "text/html", body: "<!doctype html><title>Sign in</title>" };

/** Opens an address of a site that has no offline copy, and lets `handle` answer the requests for one file. */
async function visitWith(t, hash, file, handle) {
  const page = await visit(t, "#glossary", { expected: /ERR_FAILED/, serviceWorkers: "block" });
  await page.clock.install();
  await page.addInitScript(watchWorker);
  await page.context().route(`**/${file}`, handle);
  await page.goto(new URL(`?again${hash}`, page.url()).href);
  return page;
}

async function tryAgain(page) {
  await page.context().unrouteAll();
  await press(page, "Try again");
}

test("the page of histories offers another try if the engine has not loaded", async (t) => {
  const page = await visitWith(t, "#history", "engine.wasm.gz", (route) => route.abort());
  await sees(page, /Check your connection/);
  assert(await button(page, /^Show: /).isDisabled());
  assert(await button(page, "None of these").isDisabled());
  await look(page, "history-without-engine");
  await tryAgain(page);
  await page.locator(".typed-history[aria-busy=false]").waitFor();
  await press(page, "None of these");
  await sees(page, "The answer is");
});

/** Makes the page note that it has called its worker. It runs in the page. */
function watchWorker() {
  const send = Worker.prototype.postMessage;
  Worker.prototype.postMessage = function (...args) {
    window.hasCalledWorker = true;
    send.apply(this, args);
  };
}

/** Waits until the page depends on a file, so that skipping time cannot end an earlier download instead. */
const needs = {
  "lessons.json": (page) => sees(page, "Loading …"),
  "engine.wasm.gz": (page) => sees(page, "Starting the database …"),
  "worker.js": (page) => page.waitForFunction(() => window.hasCalledWorker),
};

for (const [file, isNeeded] of Object.entries(needs)) {
  test(`a download of ${file} that hangs can be repeated`, async (t) => {
    const page = await visitWith(t, "#near-and-far", file, () => {});
    await isNeeded(page);
    for (let skips = 0; !(await button(page, "Try again").count()); skips++) {
      assert(skips < 100, "the page waits for ever");
      await page.clock.fastForward(20_000);
    }
    await sees(page, /Check your connection/);
    await tryAgain(page);
    await page.locator(".timebar").waitFor();
  });
}

test("a slow download takes as long as it needs", async (t) => {
  const page = await visit(t, "#glossary", { serviceWorkers: "block" });
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt("2000-01-01");
  await page.addInitScript(() => {
    const fetchAtOnce = fetch;
    window.fetch = async (url, options) => {
      if (url !== "lessons.json") return fetchAtOnce(url, options);
      const text = await (await fetchAtOnce(url)).text();
      const start = (stream) => {
        options.signal.onabort = () => stream.error(options.signal.reason);
        window.send = (part) => stream.enqueue(new TextEncoder().encode(part));
        window.finish = () => {
          window.send(text);
          stream.close();
        };
      };
      return new Response(new ReadableStream({ start }));
    };
  });
  await page.reload();
  while (!(await page.evaluate(() => "send" in window))) await page.clock.runFor(1);
  for (let parts = 0; parts < 6; parts++) {
    await page.evaluate(() => window.send(" "));
    await page.clock.runFor(10_000);
  }
  await page.evaluate(() => window.finish());
  await page.clock.resume();
  await sees(page, "Consistency model");
});

test("a sign-in page in place of the lessons is reported in plain words", async (t) => {
  const page = await visitWith(t, "#glossary", "lessons.json", (route) => route.fulfill(signIn));
  await sees(page, /lessons.json is incomplete or damaged.*sign in/);
  await tryAgain(page);
  await sees(page, "Consistency model");
});

test("other JSON in place of the lessons is reported in plain words", async (t) => {
  const page = await visitWith(t, "#glossary", "lessons.json", (route) => route.fulfill({ json: { error: "sign in" } }));
  await sees(page, /lessons.json is incomplete or damaged/);
});

const failures = {
  "never answers": () => {},
  "answers 503": (_, response) => response.writeHead(503).end(),
};

for (const [failure, handle] of Object.entries(failures)) {
  test(`the offline copy is used if the server ${failure}`, async (t) => {
    const page = await visit(t, "#near-and-far?setting=all");
    const online = await digest(page);
    await page.evaluate(() => navigator.serviceWorker.ready);
    page.stopServer();
    const server = createServer(handle).listen(new URL(page.url()).port, "127.0.0.1");
    await once(server, "listening");
    cleanUp(t, () => server.close().closeAllConnections());
    await page.reload();
    assert.equal(await digest(page), online);
  });
}
