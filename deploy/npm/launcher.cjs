#!/usr/bin/env node
// Runs the binary of this platform, which npm has installed as an optional dependency.
const { spawn } = require("node:child_process");
const { constants } = require("node:os");
const path = require("node:path");
const { optionalDependencies } = require("../package.json");

function fail(message) {
  console.error(`hearsay: ${message}`);
  process.exit(1);
}

function findBinary() {
  const platform = `${process.platform}-${process.arch}`;
  const name = Object.keys(optionalDependencies).find((name) => name.endsWith(platform));
  if (!name) fail(`there is no binary for ${platform}. Use Linux or macOS on x64 or arm64, or WSL on Windows.`);
  try {
    return require.resolve(`${name}/hearsay`);
  } catch {
    fail(`the package ${name} is missing. Install all of hearsay's packages again on this machine, without --omit=optional.`);
  }
}

// hearsay prints commands that begin with the path by which it was called.
const relative = path.relative(".", process.argv[1]);
const argv0 = relative.startsWith("..") ? process.argv[1] : relative;

const child = spawn(findBinary(), process.argv.slice(2), { stdio: "inherit", argv0 });
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]) {
  process.on(signal, () => child.kill(signal));
}
child.on("error", (error) => fail(error.message));
child.on("exit", (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
