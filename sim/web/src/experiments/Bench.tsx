// The page of one scenario: its text on the left, and its result on the right.

import { useState } from "preact/hooks";
import { Copy, Problem } from "../controls";
import { announce } from "../status";
import { thisCluster, type Catalogue, type Example } from "./catalogue";
import { Editor } from "./Editor";
import { insert } from "./insert";
import { Result } from "./Result";
import { commandOf, isRunning, linkTo, problemOf, start, useRuns, type Mode } from "./run";
import { SnippetList } from "./SnippetList";
import { useText } from "./useText";

export function Bench({ example, catalogue }: { example: Example; catalogue: Catalogue }) {
  const { name } = example;
  const { text, edit, undo, redo } = useText(example);
  const [added, setAdded] = useState<string>();
  function add(field: string, line: string) {
    edit(insert(text, field, line));
    setAdded(line);
    announce("action", `Added to ${field}.`);
  }

  const runs = useRuns();
  const run = runs.find((r) => r.name === name);
  const other = runs.find((r) => r !== run && isRunning(r));
  const isBusy = isRunning(run) || other !== undefined;
  const begin = (mode: Mode) => isBusy || start(name, mode, text);
  function runOrStop(click: MouseEvent) {
    if (click.detail > 1) return; // the second click of a double click would stop the run
    if (isRunning(run)) run!.stop!();
    else begin("simulate");
  }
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
        <Problem text={problem && (run!.text === text ? problem.text : `Before your last change: ${problem.text}`)} />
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
          <button class="primary" aria-disabled={other !== undefined} onClick={runOrStop}>
            {isRunning(run) ? "Stop" : "Run"}
          </button>
          <button aria-disabled={isBusy} onClick={() => begin("preview")}>
            Run on this cluster…
          </button>
          <a
            class="button"
            href={`data:text/yaml;charset=utf-8,${encodeURIComponent(text.toWellFormed())}`}
            download={`${name}.yaml`}
          >
            Download scenario
          </a>
          {catalogue.logs
            .filter((log) => text.includes(log))
            .map((log) => (
              <a key={log} class="button" href={`experiments/logs/${log}`} download={log}>
                Download {log}
              </a>
            ))}
          {undo && <button onClick={undo}>Undo my changes</button>}
          {redo && <button onClick={redo}>Redo my changes</button>}
        </div>
        <SnippetList name={name} text={text} add={add} />
        <Copy label="The same in a terminal" text={commandOf(name, run?.mode ?? "simulate")} />
      </div>
      <Result example={example} text={text} run={run} isBusy={isBusy} />
    </div>
  );
}
