import { expect, test } from "vitest";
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
  expect(seen).toEqual(posts);
});

test("a new post is listed everywhere at once", async () => {
  await virginia("PUT", "/diary/today", "text");
  expect((await tokyo("GET", "/diary")).posts).toEqual(["diary/today"]);
});
