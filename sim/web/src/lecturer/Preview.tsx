// The page of `hearsay sim lesson serve`, which follows the lecturer's edits.

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { downloadJSON } from "../download";
import { useLoad } from "../hooks";

/** web.Draft in Go. */
interface Draft {
  version: string;
  error?: string;
}

const pollEvery = 500; // ms

/** Shows its children while the lessons compile, and otherwise their mistakes. It reloads the page when a file changes. */
export function Preview({ children }: { children: ComponentChildren }) {
  const { value: draft, error } = useLoad(() => downloadJSON<Draft>("draft.json"), [], pollEvery);
  const loaded = useRef<string>(undefined);
  loaded.current ??= draft?.version;
  useEffect(() => {
    if (draft?.version !== loaded.current) location.reload();
  }, [draft?.version]);
  if (draft?.error) {
    return (
      <main class="mistakes stack">
        <h1>The lesson does not compile yet</h1>
        <div class="stack" role="alert">
          {draft.error.split("\n").map((line) => {
            const [, place, text = line] = line.match(/^(.*?:\d+):\d+: (.*)/) ?? [];
            return (
              <div class="card">
                {place && <code class="bad">{place}</code>}
                <p>{text}</p>
              </div>
            );
          })}
        </div>
        <p class="note">Save the file, and this page reloads.</p>
      </main>
    );
  }
  return (
    <>
      {draft && children}
      {error && (
        <p class="toast" role="alert">
          The server has stopped, so this page no longer follows your edits.
        </p>
      )}
    </>
  );
}
