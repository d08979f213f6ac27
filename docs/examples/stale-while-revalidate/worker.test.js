import { expect, test } from "vitest";
import { aMinutePasses, tokyo, virginia } from "../regions.js";

test("an old report is served once more, and replaced in the background", async ({ signal }) => {
  const old = await virginia("GET", "/report");
  await aMinutePasses();
  expect(await tokyo("GET", "/report?max-age=0")).toBe(old);

  let fresh = old;
  while (fresh === old && !signal.aborted) fresh = await tokyo("GET", "/report");
  expect(fresh).toMatch(/^report /);
  await aMinutePasses();
  expect(await virginia("GET", "/report")).toBe(fresh);
});
