// The sections that introduce and conclude the selected run.

import { Card, Copy } from "../controls";
import { count } from "../format";
import { nameOf, outcomes, variantName } from "./assertions";
import type { Report, Run } from "./types";
import { percent, time } from "../chart/units";

export const runName = (run: Run) => [`seed ${run.seed}`, variantName(run)].filter(Boolean).join(", ");

const Fact = ({ name, value, note }: { name: string; value?: string; note?: string }) => (
  <div>
    <dt>{name}</dt>
    <dd>
      {value} {note && <small>{note}</small>}
    </dd>
  </div>
);

/** Shows the basic facts of the selected run, and a square for each run that selects it. */
export function RunPicker({ report, run, select }: { report: Report; run: Run; select: (run: Run) => void }) {
  const many = report.runs.length > 1;
  const { simulated = 0, events = 0 } = run;
  function square(other: Run) {
    const { sign, tone, text } = outcomes[other.outcome];
    const label = `${runName(other)}. ${text}`;
    return (
      <button class={tone} title={label} aria-label={label} aria-pressed={other === run} onClick={() => select(other)}>
        <span>{sign}</span>
      </button>
    );
  }
  return (
    <Card
      id="run"
      title={`${many ? "Selected run" : "Run"}: ${runName(run)}`}
      about={many ? "The following sections are about this run. Click a square to select another one." : undefined}
    >
      {many && (
        <div class="runs">
          {[...Map.groupBy(report.runs, variantName)].map(([name, runs]) => (
            <>
              <span>{name || "seeds"}</span>
              <div>{runs.map(square)}</div>
            </>
          ))}
        </div>
      )}
      {report.omitted && (
        <p class="note">
          {count(report.omitted)} more runs are not shown.{" "}
          {report.omitted_failed ? `${count(report.omitted_failed)} of them did not pass` : "They all passed"}.
        </p>
      )}
      <dl class="figures">
        {report.live ? (
          <Fact name="took" value={time(run.took ?? 0)} />
        ) : (
          <Fact name="simulated" value={time(simulated)} />
        )}
        <Fact name="nodes" value={count(run.nodes)} />
        <Fact name="operations" value={count(run.operations)} />
        {!report.live && (
          <>
            <Fact name="events" value={count(events)} />
            <Fact name="digest" note={run.digest} />
          </>
        )}
      </dl>
      {run.denied && (
        <ul class="note">
          {run.denied.map((reason) => (
            <li>Refused: {reason}</li>
          ))}
        </ul>
      )}
      {run.notes && (
        <ul class="note">
          {run.notes.map((note) => (
            <li>Note: {note}</li>
          ))}
        </ul>
      )}
      <Copy label="Command that repeats this run" text={run.replay} />
    </Card>
  );
}

/** Shows which guarantees held, including those that the scenario does not assert. */
export function Guarantees({ run, properties }: { run: Run; properties: Report["properties"] }) {
  if (!run.properties.length) return null;
  const asserted = new Set(run.verdicts.filter((v) => v.verb === "always").map((v) => v.subject));
  const held = run.properties.filter((p) => !p.violations);
  const violated = run.properties.filter((p) => p.violations);
  const strongest = run.level ? `The strongest that held: ${run.level.map(nameOf).join(", ")}. ` : "";
  const untested = run.untested ? `The consistency model was not tested: ${run.untested}. ` : "";
  return (
    <Card
      id="properties"
      title="Which guarantees clients had"
      about={
        `${untested}${strongest}The list includes guarantees that the scenario does not assert. ` +
        "No store that responds immediately in every region can provide all of them."
      }
    >
      {held.length > 0 && (
        <>
          <h3>Held</h3>
          <ul class="guarantees">
            {held.map((p) => (
              <li>
                <b class="good" title={properties[p.name]}>
                  ✓ {nameOf(p.name)}
                </b>
                <small>
                  0 of {count(p.checked)}, so less than {percent(Math.min(1, 3 / p.checked))}
                </small>
              </li>
            ))}
          </ul>
          <p class="note">If none of n cases is a violation, the true rate is below 3 / n with 95 % confidence.</p>
        </>
      )}
      {violated.length > 0 && (
        <>
          <h3>Violated</h3>
          <ul class="guarantees">
            {violated.map((p) => (
              <li>
                <b class={asserted.has(p.name) ? "bad" : ""} title={properties[p.name]}>
                  ✕ {nameOf(p.name)}
                </b>
                <small>
                  {count(p.violations)} of {count(p.checked)}, {percent(p.violations / p.checked)}
                  {asserted.has(p.name) && ", although it is asserted"}
                </small>
                <details>
                  <summary>First violation</summary>
                  <small>{p.message}.</small>
                </details>
              </li>
            ))}
          </ul>
        </>
      )}
    </Card>
  );
}
