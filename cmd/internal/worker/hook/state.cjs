// Gives a test run its own copies of the directories in which Miniflare persists D1, R2, Durable
// Objects and the other bindings.
const { createHash, randomBytes } = require("node:crypto");
const path = require("node:path");
// Tests may mock the module later.
const { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, renameSync, statSync, writeFileSync } = require("node:fs");

const MARKER = ".hearsay";
const randomName = () => randomBytes(6).toString("hex");
const originals = new Map(); // maps the path of each copy to the name of its storage

// incarnation returns a text that changes when a test deletes a directory to start afresh.
function incarnation(directory) {
  const marker = path.join(directory, MARKER);
  try {
    writeFileSync(marker, randomName(), { flag: "wx" });
  } catch (error) {
    if (error.code !== "EEXIST") return ""; // for example, the directory is read-only
  }
  return readFileSync(marker, "utf8");
}

// isState leaves out sockets, broken links, and the marker, which the old Vitest pool would refuse.
function isState(file) {
  const info = statSync(file, { throwIfNoEntry: false });
  return Boolean(info?.isDirectory() || (info?.isFile() && path.basename(file) !== MARKER));
}

// copyOnce returns the copy of a directory below `copies`. All processes of a run share that copy,
// so it appears only when it is complete.
function copyOnce(directory, copies) {
  mkdirSync(directory, { recursive: true });
  const original = realpathSync(directory);
  const storage = `${original}#${incarnation(original)}`;
  const copy = path.join(copies, createHash("sha256").update(storage).digest("hex"));
  originals.set(copy, storage);
  if (existsSync(copy)) return copy;

  const part = `${copy}-${randomName()}`;
  // A copied link would lead back to the developer's own files.
  cpSync(original, part, { recursive: true, dereference: true, filter: isState });
  try {
    renameSync(part, copy);
  } catch (error) {
    if (!existsSync(copy)) throw error; // otherwise another process was faster
  }
  return copy;
}

// isolate wraps Miniflare's function getPersistPath, through which every option for a directory
// passes. Miniflare's temporary directory is never used twice, so it needs no copy.
function isolate(getPersistPath, copies) {
  return (plugin, temporary, ...options) => {
    const directory = getPersistPath(plugin, temporary, ...options);
    return path.resolve(directory) === path.resolve(temporary, plugin) ? directory : copyOnce(directory, copies);
  };
}

// storageName returns the gateway's name for Miniflare's KV directory; see Call.Storage.
function storageName(directory) {
  const absolute = directory ? path.resolve(directory) : "";
  return originals.get(absolute) ?? `${absolute}#`;
}

module.exports = { isolate, storageName };
