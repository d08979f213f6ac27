// The progress and the verdict of `hearsay chaos run`, in the place of the map's hints.

import { useState } from "preact/hooks";
import { Leftovers } from "../experiments/Leftovers";
import { isRunning, linkTo, useRuns } from "../experiments/run";
import { recall, remember } from "../storage";
import type { Experiment, PlannedFault } from "./api";
import { Sheet } from "./Sheet";

const storageKey = "hearsay-dismissed";

/** Returns whether the user has dismissed the verdict of an experiment, and a function that does so. */
export function useDismissal(experiment?: Experiment): [dismissed: boolean, dismiss: () => void] {
  const [dismissed, setDismissed] = useState(() => recall(storageKey));
  // A command that was only paused gets a second verdict.
  const verdict = `${experiment?.id} ${experiment?.verdict}`;
  function dismiss() {
    setDismissed(verdict);
    remember(storageKey, verdict);
  }
  return [Boolean(experiment?.verdict) && dismissed === verdict, dismiss];
}

/** Says which fault begins or ends next. It names an active fault if there is one. */
function outlook({ now, length, faults = [] }: Experiment): string {
  const active = faults.filter((f) => f.from <= now && now < f.to).sort((a, b) => a.to - b.to);
  const [next] = faults.filter((f) => now < f.from && f.from < length).sort((a, b) => a.from - b.from);
  const until = (at: number) => `${Math.ceil(Math.min(at, length) - now)} s`;
  if (active.length === 0) {
    if (next) return `In ${until(next.from)}: ${next.name}.`;
    return faults.length > 0 ? "The faults are over." : "No faults are planned.";
  }
  const several = active.length > 1 ? `${active.length} faults are active. ` : "";
  const sooner = next && next.from < active[0].to ? ` In ${until(next.from)}: ${next.name}.` : "";
  return `${several}For another ${until(active[0].to)}: ${active[0].name}.${sooner}`;
}

const describe = (f: PlannedFault) => `${Number(f.from.toFixed(1))} s to ${Number(f.to.toFixed(1))} s: ${f.name}`;

const sentence = (text: string) => `${text[0].toUpperCase()}${text.slice(1)}.`;

export function ExperimentPanel({ experiment, dismiss }: { experiment: Experiment; dismiss: () => void }) {
  const { name, question, run, runs, variant, now, length, faults = [], phase, passed, result } = experiment;
  const own = useRuns().find((r) => r.shownAs === experiment.id);
  // The server takes a silent command for dead, but the page's own one lives as long as its request.
  const verdict = isRunning(own) ? undefined : experiment.verdict;
  const percent = (seconds: number) => `${(100 * Math.min(seconds, length)) / length}%`;
  const progress = phase ? sentence(phase) : outlook(experiment);
  const state = verdict ?? (experiment.verdict ? "Waiting for news from the run." : progress);
  const outcome = passed ? "good" : "bad";
  const reason = verdict && (passed ? "The figures are under Result." : experiment.reason);
  const about = [!verdict && variant && `With ${variant}.`, question].filter(Boolean).join(" ");
  return (
    <section class="experiment" aria-label="Experiment">
      <div class="title">
        <h2 title={name}>
          <small>Experiment</small> {name}
        </h2>
        {!verdict && <span class="note caution">Change no faults meanwhile.</span>}
        {own && (
          <a class="button small" href={linkTo(own.name)}>
            {verdict ? `Go to the ${own.report ? "report" : "scenario"}` : "Go back to stop it"}
          </a>
        )}
        <Sheet name={verdict ? "Result" : "Plan"}>
          {verdict ? (
            <>
              <Leftovers />
              <pre tabIndex={0}>{result}</pre>
            </>
          ) : (
            <>
              <p>{about}</p>
              <ol class="lines">
                {faults.map((f) => (
                  <li>{describe(f)}</li>
                ))}
              </ol>
            </>
          )}
        </Sheet>
        {verdict && (
          <button class="small" onClick={dismiss}>
            Dismiss
          </button>
        )}
      </div>
      <p class="question" title={about}>
        {about}
      </p>
      <div class="schedule">
        <div>
          {faults.map((f) => (
            <i title={describe(f)} style={{ left: percent(f.from), right: `calc(100% - ${percent(f.to)})` }} />
          ))}
          {/* A progress element would make some screen readers beep at every change. */}
          <b style={{ width: percent(now) }} />
        </div>
        <span>
          {runs > 1 && (verdict ? "last run, " : `run ${run} of ${runs}, `)}
          {Math.floor(now)} s of {Math.floor(length)} s
        </span>
      </div>
      <p class={`outlook ${verdict ? outcome : ""}`} title={state}>
        {state}
      </p>
      {reason && (
        <p class="reason" title={reason}>
          {reason}
        </p>
      )}
    </section>
  );
}
