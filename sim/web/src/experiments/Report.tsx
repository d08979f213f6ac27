// The reports of a scenario. The server forgets them, so each is offered only while it still has it.

import { useState } from "preact/hooks";
import { Problem } from "../controls";
import { messageOf } from "../format";
import { useLoad } from "../hooks";
import type { Run } from "./run";

/** Throws an error for the user unless the server has the report. */
async function confirmKept(url: string) {
  const response = await fetch(url, { cache: "no-store" }).catch(() => undefined);
  if (!response) throw new Error("hearsay does not respond, so the report is not available.");
  if (!response.ok) throw new Error(`The report is gone. ${await response.text()}`);
  await response.body?.cancel();
  return url;
}

export function PreviousReport({ url }: { url?: string }) {
  const { value: kept } = useLoad(async () => url && confirmKept(url), [url]);
  return url && kept === url ? (
    <a href={url} target="_blank">
      Previous report
    </a>
  ) : null;
}

export function Report({ url, run, outdated }: { url: string; run: Run; outdated: boolean }) {
  const { error } = useLoad(() => confirmKept(url), [url]);
  const [failure, setFailure] = useState<string>();
  const file = `${run.name}.html`;
  function download(click: MouseEvent) {
    click.preventDefault();
    setFailure(undefined);
    confirmKept(url).then(
      (href) => Object.assign(document.createElement("a"), { href, download: file }).click(),
      (e) => setFailure(messageOf(e)),
    );
  }
  if (error)
    return (
      <>
        <Problem text={error} />
        <pre tabIndex={0}>{run.output}</pre>
      </>
    );
  return (
    <>
      <p class="links">
        <span class="note">{outdated ? "You have changed the scenario since this run." : ""}</span>
        <PreviousReport url={run.previous} />
        <a href={url} target="_blank">
          Open report
        </a>
        <a href={url} download={file} onClick={download}>
          Download report
        </a>
      </p>
      <Problem text={failure} />
      <iframe title="Report" src={url} allow="clipboard-write *" />
    </>
  );
}
