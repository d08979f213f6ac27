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

// The name has the groups around a test, but neither Vitest's file nor the root of node:test.
function fullName(test) {
  const names = [];
  for (let t = test; t?.name && !t.filepath && t.parent !== null; t = t.suite ?? t.parent) names.unshift(t.name);
  return names.join(" > ");
}

const origins = [process.env.WORKER_URL, ...(process.env.WORKER_URLS ?? "").split(",")];
const original = globalThis.fetch;

globalThis.fetch = async function fetch(input, init) {
  const test = globalThis.__vitest_worker__?.current ?? tests.get(executionAsyncResource());
  const name = fullName(test);
  const url = String(input?.url ?? input);
  if (!name || !URL.canParse(url) || !origins.includes(new URL(url).origin)) return original(input, init);
  const request = new Request(input, init);
  request.headers.set("Hearsay-Test", encodeURIComponent(Buffer.from(name).toString()));
  return original(request);
};
