// Follows Playwright. This module is also the reporter, which Playwright loads in addition to the project's own.
const http = require("node:http");
const https = require("node:https");
const { stripVTControlCharacters } = require("node:util");

const { afterRequire } = require("./loader.cjs");

// nameOf ends with the project, because several projects can run the same file.
const nameOf = (file, titles, project) => [file, ...titles.filter(Boolean)].join(" > ") + (project ? ` [${project}]` : "");

module.exports = class {
  // follow is like the functions in runners.cjs.
  static follow({ headersFor }) {
    process.env.PW_TEST_REPORTER = __filename;
    let globals;
    afterRequire(/[/\\]playwright[/\\]lib[/\\](common[/\\])?globals\.js$/, (exports) => (globals = exports));

    // The request fixture does not use fetch.
    for (const client of [http, https]) {
      client.request = new Proxy(client.request, {
        apply(...call) {
          const request = Reflect.apply(...call);
          const headers = request.headersSent ? {} : headersFor(request.host);
          for (const [name, value] of Object.entries(headers ?? {})) request.setHeader(name, value);
          return request;
        },
      });
    }
    // Unlike extraHTTPHeaders, a route spares other hosts and needs no permission under CORS.
    const runAfterCreateBrowserContext = (context) => context.route((url) => Boolean(headersFor(url.hostname)), (route, request) =>
      route.fallback({ headers: { ...request.headers(), ...headersFor(new URL(request.url()).hostname) } }));
    afterRequire(/[/\\]playwright-core[/\\]index\.js$/, (core) => core._instrumentation?.addListener({ runAfterCreateBrowserContext }));

    return () => {
      const info = globals?.currentTestInfo();
      if (!info) return undefined;
      const maxRetries = 100; // each retry of each repetition gets a number of its own
      const attempt = info.repeatEachIndex * maxRetries + info.retry;
      return { test: nameOf(info.file, info.titlePath.slice(1), info.project.name), attempt };
    };
  }

  printsToStdio() {
    return false;
  }

  onBegin(_, suite) {
    this.suite = suite;
  }

  onEnd() {
    const { record } = process[Symbol.for("hearsay.reporter")];
    for (const test of this.suite?.allTests() ?? []) {
      const [, project, , ...titles] = test.titlePath();
      const state = { expected: "passed", flaky: "passed", unexpected: "failed" }[test.outcome()] ?? "skipped";
      const error = stripVTControlCharacters(test.results.at(-1)?.error?.message ?? "");
      record({ result: { test: nameOf(test.location.file, titles, project), state, error } });
    }
  }
};
