// The profile of the cluster.

import { byID, onChange, say, send } from "./draw.js";

const select = byID("profile");
const note = byID("profile-note");

const effects = {
  "fast": "A node shows a write as soon as it arrives.",
  "workers-kv": "A node caches each read for 60 s. The lanes show when a write arrives, so reads may be older.",
  "adversarial": "Other regions hide a write for up to the propagation bound. The lanes show when it arrives.",
};

let current;

export const drawProfile = onChange((name) => {
  select.value = current = name;
  note.classList.remove("bad");
  say(note, effects[name]);
});

export function start(refresh) {
  select.append(...Object.keys(effects).map((name) => new Option(name)));
  select.onchange = async () => {
    try {
      const answer = await send("/client/v4/accounts/local/storage/kv/profile", "PUT", { profile: select.value });
      if (!answer.ok) throw new Error((await answer.json()).errors[0].message);
      await refresh();
    } catch (e) {
      select.value = current;
      note.classList.add("bad");
      say(note, `The change failed: ${e.message}`);
    }
  };
}
