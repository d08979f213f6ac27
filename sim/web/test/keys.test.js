// Tests the sheet Keys, with the values that applications store.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { button, field, freeAddress, look, onMap, open, press, sees, select, start } from "./harness.js";
import { answer, card, chaos, dev } from "./live.js";

/** JavaScript would round it, so it is sent without its quotes. */
const hugeNumber = "1152921504606846977";

/** Starts a cluster with some keys in the namespace "notes", and opens the sheet. `stored` returns a key as us-east has it. */
async function openKeys(t, keys, { flags = [], viewport = { width: 1280, height: 800 }, expected = /status of 40[04]/ } = {}) {
  const cluster = await dev(t, 2, 1, ...flags);
  const all = `${cluster.regions[0].nodes[0].api}/client/v4/accounts/a/storage/kv/namespaces`;
  async function send(method, url, body, level = "all") {
    const headers = { "Content-Type": "application/json", "Hearsay-Write": level };
    const response = await fetch(url, { method, headers, body: JSON.stringify(body).replace(`"${hugeNumber}"`, hugeNumber) });
    assert(response.ok, await response.clone().text());
    return (await response.json()).result;
  }
  const notes = `${all}/${(await send("POST", all, { title: "notes" })).id}`;
  const put = (items, level) => send("PUT", `${notes}/bulk`, items, level);
  await put(keys);
  async function stored(key) {
    const response = await fetch(`${notes}/values/${encodeURIComponent(key)}`, { headers: { "Hearsay-Metadata": "true" } });
    const metadata = atob(response.headers.get("Hearsay-Metadata") ?? "");
    return { value: Buffer.from(await response.arrayBuffer()), metadata, expiration: Number(response.headers.get("Expiration")) };
  }
  const page = await open(t, cluster.page, { viewport, expected });
  await press(page, "Keys");
  return { cluster, page, sheet: card(page, "Keys"), put, stored, notes, send };
}

const shows = (page, value) => page.waitForFunction((want) => document.querySelector(".editor textarea")?.value === want, value);

async function assertInView(page, control) {
  const box = await control.boundingBox();
  const sheet = await page.locator(".sheet:popover-open").boundingBox();
  assert(box.y > sheet.y && box.y + box.height < sheet.y + sheet.height, `the control is at ${box.y}`);
}

async function writeKey(sheet, key) {
  await press(sheet, "Write key");
  await sees(sheet, `Wrote “${key}” at us-east-1.`);
}

test("a write changes only the fields that the user has changed", async (t) => {
  const expiration = Math.floor(Date.now() / 1000) + 86400;
  const json = '{\r\n"url": "https://example.com/a?b=c"\r\n}';
  const metadata = `{"id":${hugeNumber}}`;
  const { page, sheet, stored } = await openKeys(t, [
    { key: "config/<b>?", value: json, metadata: { id: hugeNumber }, expiration },
    { key: "session", value: "abc", expiration_ttl: 60 },
    { key: "image", value: "iVBOR/8A", base64: true },
  ]);

  await press(sheet, "config/<b>?");
  await shows(page, json.replaceAll("\r", ""));
  await field(sheet, "Content").fill(json.replaceAll("\r", "").replace("b=c", "b=d"));
  await look(page, "keys-json");
  await writeKey(sheet, "config/<b>?");
  assert.deepEqual(await stored("config/<b>?"), { value: Buffer.from(json.replace("b=c", "b=d")), metadata, expiration });

  await press(sheet, "session");
  await shows(page, "abc");
  await field(sheet, "Content").fill("def");
  await writeKey(sheet, "session");
  await sees(sheet, "It now expires in 60 s");
  await field(sheet, "TTL in seconds").fill("");
  await writeKey(sheet, "session");
  assert.deepEqual(await stored("session"), { value: Buffer.from("def"), metadata: "null", expiration: 0 });

  await press(sheet, "image");
  await sees(sheet, "The value has 6 bytes of binary data.");
  await sees(sheet, "89 50 4e 47 ff 00");
  const [download] = await Promise.all([page.waitForEvent("download"), sheet.getByRole("link", { name: "Download" }).click()]);
  const image = Buffer.from("iVBOR/8A", "base64");
  assert.deepEqual(await readFile(await download.path()), image);
  await field(sheet, "Metadata as JSON").fill('{"type":"png"}');
  await writeKey(sheet, "image");
  assert.deepEqual(await stored("image"), { value: image, metadata: '{"type":"png"}', expiration: 0 });
});

test("a file replaces a binary value, which keeps its metadata", async (t) => {
  const { page, sheet, stored } = await openKeys(t, [
    { key: "image", value: "iVBOR/8A", base64: true, metadata: { type: "png" } },
    { key: "later", value: "x" },
  ]);
  await button(sheet, "image").press("Enter");
  await sees(sheet, "Binary data cannot be edited here.");
  await page.keyboard.press("Tab");
  assert(await field(sheet, "Name").evaluate((e) => e === document.activeElement), "Tab leads through the list");
  const buffer = Buffer.of(0, 0xfe, 13, 10);
  await sheet.getByLabel("Replace it with a file").setInputFiles({ name: "new.png", mimeType: "image/png", buffer });
  await sees(sheet, "00 fe 0d 0a");
  await look(page, "keys-upload");
  await writeKey(sheet, "image");
  assert.deepEqual(await stored("image"), { value: buffer, metadata: '{"type":"png"}', expiration: 0 });
});

test("a deletion names a value that the editor has not shown", async (t) => {
  const { page, sheet, put, stored } = await openKeys(t, [{ key: "a", value: "first" }]);
  const pressDelete = () => press(sheet, "Delete key");
  await press(sheet, "a");
  await shows(page, "first");
  assert.equal(await answer(page, pressDelete, false), "Delete “a” in every region?");
  await sheet.getByText("Waiting for").waitFor({ state: "detached" });
  await put([{ key: "a", value: "theirs" }]);
  assert.match(await answer(page, pressDelete, false), /^“a” has changed at us-east-1, and has the value theirs\. Delete/);
  assert.equal(String((await stored("a")).value), "theirs");
});

test("the form asks before it removes a key's metadata and TTL", async (t) => {
  const { page, stored } = await openKeys(t, [{ key: "hello", value: "old", metadata: { a: 1 }, expiration_ttl: 3600 }]);
  await page.keyboard.press("Escape");
  await field(page, "Value").fill("new");
  const pressWrite = () => press(page, "Write");
  assert.match(await answer(page, pressWrite, false), /^“hello” has metadata and a TTL at us-east-1/);
  assert.equal((await stored("hello")).metadata, '{"a":1}');
  await answer(page, pressWrite);
  await sees(onMap(page, "us-east"), "new");
});

test("nothing is overwritten or discarded without a question", async (t) => {
  const { page, sheet, put, stored } = await openKeys(t, [
    { key: "a", value: "first" },
    { key: "b", value: "second" },
  ]);
  const value = async (key) => String((await stored(key)).value);
  const pressWrite = () => press(sheet, "Write key");

  await press(sheet, "a");
  await field(sheet, "Content").fill("mine");
  await field(sheet, "TTL in seconds").fill("5");
  await pressWrite();
  await sees(card(sheet, "Key"), /The request failed: .*at least 60/);
  await page.keyboard.press("Escape");
  await press(page, "Keys");
  await shows(page, "mine");
  assert.match(await answer(page, () => press(sheet, "b"), false), /^Discard/);
  await field(sheet, "TTL in seconds").fill("");

  await field(sheet, "Name").fill("b");
  assert.match(await answer(page, pressWrite, false), /^“b” already exists at us-east-1, and has the value second\./);
  await field(sheet, "Name").fill("a");
  await put([{ key: "a", value: "theirs" }]);
  assert.match(await answer(page, pressWrite, false), /^“a” has changed at us-east-1, and has the value theirs\./);
  assert.deepEqual([await value("a"), await value("b")], ["theirs", "second"]);
  await answer(page, pressWrite);
  await sees(sheet, "Wrote “a”");

  await press(sheet, "New key");
  await shows(page, "");
  await field(sheet, "Name").fill("a");
  assert.match(await answer(page, pressWrite, false), /^“a” already exists/);
  assert.equal(await value("a"), "mine");
});

test("the open key follows the chosen node", async (t) => {
  const { cluster, page, sheet, put } = await openKeys(t, [{ key: "k", value: "old" }]);
  await press(sheet, "k");
  await shows(page, "old");
  await chaos(cluster, "isolate", "eu-west", "--for", "1h");
  await put(
    [
      { key: "k", value: "new" },
      { key: "only here", value: "x" },
    ],
    "local",
  );
  await press(sheet, "List again");
  await shows(page, "new");
  await select(sheet, "At node", "eu-west-1");
  await shows(page, "old");

  await select(sheet, "At node", "us-east-1");
  await press(sheet, "only here");
  await select(sheet, "At node", "eu-west-1");
  await sees(sheet, "eu-west-1 does not have this key.");
});

for (const viewport of [
  { width: 1280, height: 800 },
  { width: 360, height: 700 },
]) {
  test(`a long list has pages, and the editor opens in view at ${viewport.width} px`, async (t) => {
    const names = [" lead", "lead", ...Array.from({ length: 40 }, (_, i) => `https://example.com/products/${10 + i}`)];
    const large = "x".repeat(100_000);
    const { page, sheet } = await openKeys(
      t,
      names.map((key) => ({ key, value: key === "lead" ? large : key })),
      { viewport },
    );
    await press(sheet, "Next keys");
    await press(sheet, "lead");
    await sees(sheet, "The value has 100,000 bytes. These are the first 65,536.");
    await sees(sheet, "A text of more than 64 KiB cannot be edited here.");
    await assertInView(page, button(sheet, "Write key"));
    await look(page, `keys-long-${viewport.width}`);
    await press(sheet, "Previous keys");
    await button(sheet, "␣lead").waitFor();
    await press(sheet, names[30]);
    await shows(page, names[30]);
    await assertInView(page, button(sheet, "Write key"));
    await look(page, `keys-${viewport.width}`);
  });
}

test("a profile does not hide the user's own change", async (t) => {
  const { page, sheet, notes, send } = await openKeys(t, [{ key: "k", value: "old" }]);
  await send("PUT", `${notes}/profile`, { profile: "workers-kv" }); // only now, or the list would lack “k”
  const writableAgain = Date.now() + 1000; // the profile refuses a second write to a key within a second
  await press(sheet, "New key");
  await field(sheet, "Name").fill("fresh");
  await field(sheet, "Content").fill("new");
  await writeKey(sheet, "fresh");
  await button(sheet, "fresh").waitFor();

  await press(sheet, "k");
  await shows(page, "old");
  await page.waitForFunction((time) => Date.now() > time, writableAgain);
  await answer(page, () => press(sheet, "Delete key"));
  await sees(sheet, "Deleted “k” at us-east-1.");
  await button(sheet, "k").waitFor({ state: "detached" });
  await shows(page, "");
});

test("a slow write keeps what is typed or opened in the meantime", async (t) => {
  const { page, sheet, stored } = await openKeys(t, [{ key: "k", value: "old" }]);
  let hold;
  await page.route(/values\/k/, (route) => (route.request().method() === "PUT" ? hold(route) : route.continue()));
  async function writeSlowly(value, meanwhile) {
    await field(sheet, "Content").fill(value);
    const [write] = await Promise.all([new Promise((resolve) => (hold = resolve)), button(sheet, "Write key").dblclick()]);
    await sees(sheet, "Waiting for us-east-1");
    await meanwhile();
    await write.continue();
    await sheet.getByText("Waiting for").waitFor({ state: "detached" });
    assert.equal(String((await stored("k")).value), value);
  }
  await press(sheet, "k");
  await shows(page, "old");
  await writeSlowly("first", () => field(sheet, "Content").fill("first second"));
  await shows(page, "first second");

  await writeSlowly("third", async () => {
    await answer(page, () => press(sheet, "New key"));
    await shows(page, "");
    await field(sheet, "Content").fill("draft");
  });
  await shows(page, "draft");
  assert.equal(await field(sheet, "Name").inputValue(), "");
});

test("changes from elsewhere lead to a question, and a TTL is never cut short", async (t) => {
  const { page, sheet, stored, notes, send } = await openKeys(t, [
    { key: "x", value: "precious" },
    { key: "d", value: "gone" },
  ]);
  const pressWrite = () => press(sheet, "Write key");
  await press(sheet, "d");
  await shows(page, "gone");
  await field(sheet, "TTL in seconds").fill("86,400");
  await pressWrite();
  await sees(sheet, "in digits only");
  await field(sheet, "TTL in seconds").fill("86400");
  await send("DELETE", `${notes}/bulk`, ["d"]);
  assert.match(await answer(page, pressWrite, false), /no longer exists/);

  await answer(page, () => press(sheet, "New key"));
  await shows(page, "");
  await field(sheet, "Name").fill("x");
  await field(sheet, "Content").fill("draft");
  await send("PUT", notes, { title: "renamed" });
  assert.match(await answer(page, pressWrite, false), /already exists/);
  assert.equal(String((await stored("x")).value), "precious");
  await press(sheet, "List again");
  assert.equal(await field(sheet, "The content that you have not written").inputValue(), "draft");
});

test("after a write, Keys still shows what a plain read returns", async (t) => {
  const { cluster, page, sheet } = await openKeys(t, [{ key: "other", value: "x" }], { flags: ["--profile", "workers-kv"] });
  const bookmarks = [];
  page.on("request", (request) => bookmarks.push(request.headers()["hearsay-bookmark"] ?? []));
  await press(sheet, "New key");
  await field(sheet, "Name").fill("page");
  await field(sheet, "Content").fill("v1");
  await writeKey(sheet, "page");
  await sees(sheet, "Under the profile workers-kv, a list can lag");

  const at = (region) => `${cluster.regions[region].nodes[0].api}/page`;
  const headers = { "X-KV-Namespace": "notes", "Hearsay-Write": "all" };
  assert.equal(await (await fetch(at(0), { headers })).text(), "v1"); // fills the cache
  let response;
  do response = await fetch(at(1), { method: "PUT", headers, body: "v2" });
  while (response.status === 429); // the profile refuses a second write to a key within a second
  assert(response.ok);
  await press(sheet, "List again");
  await sees(sheet, "us-east-1 has a newer write, which the profile hides from reads.");
  await shows(page, "v1");
  await look(page, "keys-profile");
  assert.deepEqual(bookmarks.flat(), []);
});

test("a write that the profile refuses says why", async (t) => {
  const { page, sheet, send, notes } = await openKeys(t, [{ key: "k", value: "old" }], { expected: /status of 429/ });
  await page.route(/values\/k/, async (route) => {
    if (route.request().method() !== "PUT") return route.continue();
    let response;
    do response = await route.fetch({ headers: { ...route.request().headers(), "hearsay-request": crypto.randomUUID() } });
    while (response.ok());
    await route.fulfill({ response });
  });
  await press(sheet, "k");
  await shows(page, "old");
  await send("PUT", `${notes}/profile`, { profile: "workers-kv" });
  await field(sheet, "Content").fill("new");
  await press(sheet, "Write key");
  await sees(sheet, "the profile allows only one write to a key in each second");
});

test("Keys goes on after a restart that loses the data, and after a crash", async (t) => {
  const address = await freeAddress();
  const run = () => start(t, "dev", "--listen", address, "--regions", 1, "--nodes-per-region", 1);
  const first = await run();
  const put = (cluster, key) =>
    fetch(`${cluster.regions[0].nodes[0].api}/${key}`, { method: "PUT", body: "x", headers: { "X-KV-Namespace": "notes" } });
  const page = await open(t, first.page, { expected: /ERR_|status of (404|50[03])/ });
  await press(page, "Keys");
  const sheet = card(page, "Keys");
  await sees(sheet, "us-east-1 has no namespaces.");
  await put(first, "before");
  await press(sheet, "List again");
  await press(sheet, "before");
  await field(sheet, "Content").fill("mine");
  await writeKey(sheet, "before");
  await page.keyboard.press("Escape");

  await first.stop();
  const second = await run();
  await put(second, "after");
  await press(page, "Keys");
  await press(sheet, "after");
  await shows(page, "x");

  await chaos(second, "crash", "us-east-1", "--for", "1h");
  await sees(sheet, /us-east-1 is down|No node is ready/);
  await chaos(second, "heal");
  await shows(page, "x");
  assert.equal(await sheet.getByRole("alert").count(), 0);
});

test("a namespace beyond the first page of 1,000 can be chosen", async (t) => {
  const { page, sheet, notes, send } = await openKeys(t, [{ key: "k", value: "x" }]);
  const all = notes.slice(0, notes.lastIndexOf("/"));
  const titles = Array.from({ length: 1000 }, (_, i) => `a${i}`);
  const create = async () => {
    while (titles.length > 0) await send("POST", all, { title: titles.pop() }, "local");
  };
  await Promise.all(Array.from({ length: 20 }, create));
  await press(sheet, "List again");
  // The first list may have been made while the namespaces were being created.
  const options = field(sheet, "Namespace").getByRole("option");
  await options.nth(1000).waitFor({ state: "attached" });
  assert.equal(await options.count(), 1001);
  await select(sheet, "Namespace", "notes");
  await press(sheet, "k");
  await shows(page, "x");
});

test("titles that differ only in their spaces can be told apart", async (t) => {
  const { page, sheet } = await openKeys(t, [{ key: "k", value: "x" }]);
  await answer(page, () => press(sheet, "New namespace"), "notes ");
  await sees(sheet, "The node listed no keys.");
  assert.deepEqual(await field(sheet, "Namespace").getByRole("option").allTextContents(), ["notes", "notes␣"]);
  assert.match(await answer(page, () => press(sheet, "Delete namespace"), false), /^Delete “notes␣”/);
});

test("a write that a crash interrupts does not look as if it had succeeded", async (t) => {
  const { cluster, page, sheet } = await openKeys(t, [{ key: "k", value: "old" }], { expected: /status of (404|50\d)/ });
  await press(sheet, "k");
  await shows(page, "old");
  await field(sheet, "Content").fill("mine");
  await page.route(/values\/k/, async (route) => {
    if (route.request().method() === "PUT") await chaos(cluster, "crash", "us-east-1", "--for", "1h");
    await route.continue();
  });
  await press(sheet, "Write key");
  await sees(sheet, "us-east-1 is down.");
  await chaos(cluster, "heal");
  await shows(page, "mine");
  await sees(sheet, "You have changes that are not written.");
});
