// The right half of a scenario's page: the progress of its run, the faults to confirm, or the report.

import { useLayoutEffect, useRef } from "preact/hooks";
import { Problem } from "../controls";
import { useAnnouncement } from "../status";
import type { Example } from "./catalogue";
import { Leftovers } from "./Leftovers";
import { PreviousReport, Report } from "./Report";
import { interrupted, isRunning, start, type Run } from "./run";

const stopped = ({ mode }: Run) => (mode === "cluster" ? "Stopped, without a report." : "Stopped.");

/** Says what has become of a run, for a screen reader. An error is an alert of its own. */
function stateOf(run?: Run): string {
  if (isRunning(run)) return "Running.";
  if (run?.exit === interrupted) return stopped(run);
  if (run?.report)
    return `The run has ended${run.exit ? ", and did not pass" : ""}. Its report is in the region Result.`;
  if (run?.exit === 0 && run.mode === "preview")
    return "The faults are listed in the region Result, where you can start the run.";
  return run ? "The run has ended without a report." : "";
}

interface Props {
  example: Example;
  /** The scenario in the editor. */
  text: string;
  run?: Run;
  isBusy: boolean;
}

export function Result({ example, text, run, isBusy }: Props) {
  const outdated = run !== undefined && run.text !== text;
  useAnnouncement("result", stateOf(run));
  const section = useRef<HTMLElement>(null);
  const mayStart = run?.mode === "preview" && run.exit === 0 && !outdated;
  useLayoutEffect(() => {
    if (run?.report || mayStart || isRunning(run)) section.current!.scrollIntoView({ block: "nearest" });
  }, [run, run?.report, mayStart]);

  function startOnCluster() {
    if (isBusy) return;
    start(example.name, "cluster", run!.text);
    location.hash = "live";
  }
  const previous = <PreviousReport url={run?.previous} />;
  function content() {
    if (run?.report) return <Report key={run.report} url={run.report} run={run} outdated={outdated} />;
    if (mayStart)
      return (
        <>
          <h2>This scenario will do the following to your real nodes</h2>
          <pre tabIndex={0}>{run.output}</pre>
          <p class="note">
            If you choose Stop or close this page, the run tries to end its faults and to delete its keys. If hearsay is
            killed meanwhile, the faults stay until their planned end.
          </p>
          <button class="primary" aria-disabled={isBusy} onClick={startOnCluster}>
            Start, and watch it on the map
          </button>
          {previous}
        </>
      );
    if (run?.output && run.mode !== "preview")
      return (
        <>
          {run.progress?.startsWith("warning: ") && <Problem text={run.progress} />}
          <pre tabIndex={0}>{run.output}</pre>
          {previous}
        </>
      );
    return (
      <div class="empty stack">
        {text === example.text && <p class="question">{example.question}</p>}
        {isRunning(run) ? (
          <p>{run!.progress ?? "Starting…"}</p>
        ) : (
          <p>
            {run?.exit === interrupted && `${stopped(run)} `}
            Run, or Ctrl+Enter, simulates the scenario, and leaves your cluster alone.
            {example.seconds && ` This one needs about ${example.seconds} s of processor time.`}
          </p>
        )}
        {isRunning(run) && run!.mode === "cluster" && <a href="#live">Watch it on the map</a>}
        {previous}
      </div>
    );
  }
  return (
    <section ref={section} class="outcome card" aria-label="Result">
      {run?.mode === "cluster" && !isRunning(run) && <Leftovers />}
      {content()}
    </section>
  );
}
