// The page of one scenario: its text on the left, and its result on the right.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Copy, CopyButton, Problem } from "../controls";
import { announce, useAnnouncement } from "../status";
import { recall, remember } from "../storage";
import { thisCluster, type Catalogue, type Example, type Snippet } from "./catalogue";
import { Editor } from "./Editor";
import { insert } from "./insert";
import { commandOf, interrupted, isRunning, linkTo, problemOf, start, useRuns, type Mode, type Run } from "./run";

/** Returns a text that is kept across visits, and a function that changes it. It is empty at first. */
function useKept(key: string): [string, (text: string) => void] {
  const [text, setText] = useState(() => recall(key) ?? "");
  function keep(next: string) {
    setText(next);
    remember(key, next);
  }
  return [text, keep];
}

export function Bench({ example, catalogue }: { example: Example; catalogue: Catalogue }) {
  const { name } = example;
  const [kept, keep] = useKept(`hearsay-scenario-${name}`);
  const [undone, setUndone] = useKept(`hearsay-undone-${name}`);
  const [text, setText] = useState(kept || example.text);
  const [added, setAdded] = useState<string>();
  function edit(next: string) {
    setText(next);
    keep(next === example.text ? "" : next);
  }
  function add(field: string, line: string) {
    edit(insert(text, field, line));
    setAdded(line);
    announce("action", `Added to ${field}.`);
  }
  function toggleChanges() {
    setUndone(text === example.text ? "" : text);
    edit(text === example.text ? undone : example.text);
  }

  const runs = useRuns();
  const run = runs.find((r) => r.name === name);
  const other = runs.find((r) => r !== run && isRunning(r));
  const isBusy = isRunning(run) || other !== undefined;
  const begin = (mode: Mode) => isBusy || start(name, mode, text);
  const problem = problemOf(run);
  const offersThisCluster = name !== thisCluster && !catalogue.whyNoCluster;
  return (
    <div class="bench">
      <div class="stack">
        <div class="spread">
          <h1 tabIndex={-1} translate={false}>
            {name}
          </h1>
          <a href="#experiments">All experiments</a>
        </div>
        <Editor
          text={text}
          edit={edit}
          submit={() => begin("simulate")}
          wrong={run?.text === text ? problem?.line : undefined}
          added={added}
        />
        <Problem text={problem?.text} />
        {problem && !problem.line && run!.mode === "preview" && offersThisCluster && (
          <p class="note">
            <a href={linkTo(thisCluster)}>{thisCluster}</a> is a scenario that fits these nodes.
          </p>
        )}
        {other && (
          <p class="note">
            <a href={linkTo(other.name)}>Your run of {other.name}</a> has to end or be stopped first.
          </p>
        )}
        <div class="row">
          <button class="primary" aria-disabled={other !== undefined} onClick={() => (isRunning(run) ? run!.stop() : begin("simulate"))}>
            {isRunning(run) ? "Stop" : "Run"}
          </button>
          <button aria-disabled={isBusy} onClick={() => begin("preview")}>
            Run on this cluster…
          </button>
          <a class="button" href={`data:text/yaml;charset=utf-8,${encodeURIComponent(text.toWellFormed())}`} download={`${name}.yaml`}>
            Download scenario
          </a>
          {(text !== example.text || undone) && (
            <button onClick={toggleChanges}>{text === example.text ? "Redo my changes" : "Undo my changes"}</button>
          )}
        </div>
        <details class="snippets">
          <summary>Add a fault or a metric</summary>
          <div>
            <Snippets title="Faults" field="faults" snippets={catalogue.faults} add={add} />
            <p class="note">
              <code>random(1)</code> is any one node. To choose, write the id of one of the scenario’s regions instead.
            </p>
            <Snippets title="Metrics" field="assert" snippets={catalogue.metrics} add={add} />
          </div>
        </details>
        <Copy label="The same in a terminal" text={commandOf(name, run?.mode ?? "simulate")} />
      </div>
      <Result example={example} run={run} outdated={run !== undefined && run.text !== text} isBusy={isBusy} />
    </div>
  );
}

interface SnippetsProps {
  title: string;
  /** The list of the scenario to which the lines belong. */
  field: string;
  snippets: Snippet[];
  add: (field: string, line: string) => void;
}

const Snippets = ({ title, field, snippets, add }: SnippetsProps) => (
  <>
    <h2>
      {title}, for the list <code>{field}</code>
    </h2>
    <ul class="lines">
      {snippets.map(({ line, about }) => (
        <li>
          <p>
            {about} <code translate={false}>{line}</code>
          </p>
          <CopyButton text={line} />
          <button class="small" aria-label={`Add: ${about}`} onClick={() => add(field, line)}>
            Add
          </button>
        </li>
      ))}
    </ul>
  </>
);

/** Says what has become of a run, for a screen reader. An error is an alert of its own. */
function stateOf(run?: Run): string {
  if (isRunning(run)) return "Running.";
  if (run?.exit === interrupted) return "Stopped.";
  if (run?.report) return `The run has ended${run.exit ? ", and did not pass" : ""}. Its report is in the region Result.`;
  return run?.exit === 0 && run.mode === "preview" ? "The faults are listed in the region Result, where you can start the run." : "";
}

function Result({ example, run, outdated, isBusy }: { example: Example; run?: Run; outdated: boolean; isBusy: boolean }) {
  useAnnouncement("result", stateOf(run));
  const section = useRef<HTMLElement>(null);
  const mayStart = run?.mode === "preview" && run.exit === 0 && !outdated;
  useLayoutEffect(() => {
    if (run?.report || mayStart) section.current!.scrollIntoView({ block: "nearest" });
  }, [run?.report, mayStart]);

  function startOnCluster() {
    if (isBusy) return;
    start(example.name, "cluster", run!.text);
    location.hash = "live";
  }
  const previous = run?.previous && (
    <a href={run.previous} target="_blank">
      Previous report
    </a>
  );
  function content() {
    if (run?.report)
      return (
        <>
          <p class="links">
            <span class="note">{outdated ? "You have changed the scenario since this run." : ""}</span>
            {previous}
            <a href={run.report} target="_blank">
              Open report
            </a>
            <a href={run.report} download={`${example.name}.html`}>
              Download report
            </a>
          </p>
          <iframe key={run.report} title="Report" src={run.report} allow="clipboard-write *" />
        </>
      );
    if (mayStart)
      return (
        <>
          <h2>This scenario will do the following to your real nodes</h2>
          <pre tabIndex={0}>{run.output}</pre>
          <p class="note">
            Stop ends the faults at once, and so does closing this page. If hearsay’s console stops meanwhile, they stay until their
            planned end.
          </p>
          <button class="primary" aria-disabled={isBusy} onClick={startOnCluster}>
            Start, and watch it on the map
          </button>
        </>
      );
    if (run?.output && run.mode !== "preview")
      return (
        <>
          {run.progress?.startsWith("warning: ") && <Problem text={run.progress} />}
          <pre tabIndex={0}>{run.output}</pre>
        </>
      );
    return (
      <div class="empty stack">
        <p class="question">{example.question}</p>
        {isRunning(run) ? (
          <p>{run!.progress ?? "Starting…"}</p>
        ) : (
          <p>
            {run?.exit === interrupted && "Stopped. "}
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
      {content()}
    </section>
  );
}
