// Node.js loads this before the tests. It adds the name of the running test to each fetch of the
// Worker, so that a stale read can be traced to its test.
const { createHook, executionAsyncResource } = require("node:async_hooks");

// node:test does not export the running test, but each test is an async resource.
const tests = new WeakMap();
createHook({
  init(id, type, trigger, resource) {
    const test = type === "Test" ? resource : tests.get(executionAsyncResource());
    if (test) tests.set(resource, test);
  },
}).enable();

const origins = [process.env.WORKER_URL, ...(process.env.WORKER_URLS ?? "").split(",")];
const original = globalThis.fetch;

globalThis.fetch = async function fetch(input, init) {
  const test = globalThis.__vitest_worker__?.current ?? tests.get(executionAsyncResource());
  const url = String(input?.url ?? input);
  if (!test?.name || !URL.canParse(url) || !origins.includes(new URL(url).origin)) return original(input, init);
  const request = new Request(input, init);
  request.headers.set("Hearsay-Test", encodeURIComponent(Buffer.from(test.name).toString()));
  return original(request);
};
