// The run that this page has asked for, while the cluster does not show it as its experiment.

import { amend, isRunning, linkTo, problemOf, useRuns, type Run } from "../experiments/run";
import { isRunning as isUnderWay, type Experiment } from "./api";

/** Returns the page's run on the cluster if that waits, starts or has been refused. An earlier verdict must not stand for it. */
export function useOwnRun(experiment?: Experiment): Run | undefined {
  const own = useRuns().findLast((r) => r.mode === "cluster");
  if (!own || own.dismissed || own.report) return undefined;
  if (!isRunning(own)) {
    own.endedAfter ??= experiment?.id;
    own.dismissed = isSuperseded(own, experiment);
  } else if (own.waiting === false && isUnderWay(experiment)) own.shownAs = experiment!.id;
  return own.dismissed || (own.shownAs && !problemOf(own)) ? undefined : own;
}

/** Whether an ended run makes way for another. An error stays during the run that may have caused it. */
function isSuperseded(own: Run, experiment?: Experiment): boolean {
  if (!experiment || experiment.id === own.shownAs) return false;
  return experiment.id !== own.endedAfter || (isUnderWay(experiment) && !problemOf(own));
}

export function OwnRunPanel({ run, dismissed }: { run: Run; dismissed: () => void }) {
  const problem = problemOf(run);
  function state() {
    if (isRunning(run)) return run.waiting ? "It waits for another experiment to end." : "It is starting…";
    return problem ? "It has no result." : "It was stopped.";
  }
  function dismiss() {
    amend(run, { dismissed: true });
    dismissed();
  }
  return (
    <section class="experiment" aria-label="Experiment">
      <div class="title">
        <h2 title={run.name}>
          <small>Experiment</small> {run.name}
        </h2>
        <a class="button small" href={linkTo(run.name)}>
          Go to the scenario
        </a>
        <button class="small" onClick={isRunning(run) ? run.stop : dismiss}>
          {isRunning(run) ? "Stop" : "Dismiss"}
        </button>
      </div>
      <p class={problem ? "outlook bad" : "outlook"} role="status">
        {state()}
      </p>
      {problem && (
        <p class="reason" title={problem.text}>
          {problem.text}
        </p>
      )}
    </section>
  );
}
