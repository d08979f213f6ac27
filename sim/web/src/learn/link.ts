// Encodes a run in the URL, as #LESSON?seed=1&setting=ID&actions=BASE64. The engine validates the values.

import type { Action, Request } from "../engine";

export function toHash({ lesson, seed, setting, check, actions, task, revealed }: Request): string {
  const query = new URLSearchParams({ seed: String(seed) });
  if (setting) query.set("setting", setting);
  if (check) query.set("check", "1");
  if (task !== undefined) query.set("task", String(task + 1));
  if (revealed) query.set("revealed", "1");
  if (actions?.length) {
    const bytes = new TextEncoder().encode(JSON.stringify(actions));
    query.set("actions", btoa(String.fromCharCode(...bytes)));
  }
  return `#${lesson}?${query}`;
}

/** Go ignores the case of field names, so with a field such as "Node" the engine would validate another value than the page shows. */
const isWellFormed = (a: Action) =>
  Number.isFinite(a.at) && Number.isInteger(a.node) && Object.keys(a).every((name) => /^[a-z]+$/.test(name));

/** Decodes a run from a URL fragment. It returns undefined if the link is damaged. */
export function fromHash(hash: string): Request | undefined {
  const [lesson, rest] = hash.slice(1).split("?");
  const query = new URLSearchParams(rest);
  const seed = Number(query.get("seed") ?? 1);
  try {
    const bytes = Uint8Array.from(atob(query.get("actions") ?? ""), (c) => c.charCodeAt(0));
    const actions = JSON.parse(new TextDecoder().decode(bytes) || "[]");
    if (!Number.isSafeInteger(seed) || seed < 0 || !actions.every(isWellFormed)) return undefined;
    const task = /^[1-9]\d?$/.test(query.get("task") ?? "") ? Number(query.get("task")) - 1 : undefined;
    const setting = query.get("setting") ?? undefined;
    return { lesson, seed, setting, check: query.has("check"), actions, task, revealed: query.has("revealed") };
  } catch {
    return undefined;
  }
}

/** Changes the fragment of the address without restarting the view. With `newEntry`, the Back button undoes that. */
export function setAddress(hash: string, { newEntry = false } = {}) {
  try {
    if (newEntry) history.pushState(null, "", hash);
    else history.replaceState(null, "", hash);
  } catch {
    // Safari limits how often the address may change, which a held key can exceed.
  }
}
