import assert from "node:assert/strict";
import test from "node:test";
import { aMinutePasses, dublin, tokyo, virginia } from "../regions.js";

test("pages from different regions have each post once", async () => {
  const posts = ["news/a", "news/b", "news/c", "news/d", "news/e"];
  await Promise.all(posts.map((post) => virginia("PUT", `/${post}`, "text")));
  await aMinutePasses();

  const seen = [];
  for (let cursor = "", n = 0; cursor !== null; n++) {
    const page = await [tokyo, dublin][n % 2]("GET", `/news?cursor=${encodeURIComponent(cursor)}`);
    seen.push(...page.posts);
    cursor = page.next;
  }
  assert.deepEqual(seen, posts);
});

test("a new post is listed everywhere at once", async () => {
  await virginia("PUT", "/diary/today", "text");
  assert.deepEqual((await tokyo("GET", "/diary")).posts, ["diary/today"]);
});
