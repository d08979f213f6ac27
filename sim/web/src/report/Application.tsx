// What the command of 'hearsay chaos run SCENARIO -- COMMAND' observed.

import { Card } from "../controls";
import { count, plural } from "../format";
import { runName } from "./Run";
import type { Anomaly, LostUpdate, Run, Step } from "./types";

const marks: Record<Anomaly["status"], [sign: string, tone: string]> = {
  observed: ["!", "bad"],
  possible: ["?", "warning"],
  "not observed": ["✓", "good"],
  "not checked": ["?", "soft"],
};

function AnomalyLine({ anomaly: a }: { anomaly: Anomaly }) {
  const [sign, tone] = marks[a.status];
  return (
    <li>
      <b class={tone} title={a.status}>{sign}</b>
      <div>{a.label[0].toUpperCase() + a.label.slice(1)}</div>
      <div>
        {a.status === "not checked" ? `not checked: ${a.message}` : `${a.status}: ${count(a.count)} of ${count(a.checked)}`}
        {a.count > 0 && a.message && <small>First, {a.message}.</small>}
      </div>
    </li>
  );
}

/** Shows the three requests of a lost update. */
function Steps({ update }: { update: LostUpdate }) {
  const rows: [string, Step][] = [["Read", update.read], ["Lost write", update.lost], ["Overwrite", update.write]];
  return (
    <ol>
      {rows.map(([role, s]) => (
        <li>
          <b>{role}:</b> {s.at !== null && `at ${s.at.toFixed(3)} s `}{s.text}
          {s.version && <div class="note" style={{ overflowWrap: "anywhere" }}>version {s.version}</div>}
        </li>
      ))}
    </ol>
  );
}

const title = (update: LostUpdate) => `${update.possible ? "possible lost update" : "lost update"} of the key “${update.key}”`;

export function Application({ run, named }: { run: Run; named: boolean }) {
  const app = run.application;
  if (!app) return null;
  const [first, ...others] = app.lost_updates ?? [];
  const applied = app.applied ? `, including ${plural(app.applied, "write")} that took effect` : "";
  const faults = Object.entries(app.faults ?? {}).map(([name, n]) => `${name} into ${count(n)}`).join(", ");
  return (
    <Card id="application" title={`What the application observed${named ? `: ${runName(run)}` : ""}`} about={`It sent ${plural(app.requests, "request")}, of which ${count(app.failed)} failed${applied}.${faults && ` The proxy injected ${faults}.`}`}>
      <p><code>{app.command}</code>: {app.message}.</p>
      {first && (
        <>
          <h3>First {title(first)}</h3>
          <p>The overwrite was based on the read, which had not seen the lost write.</p>
          <Steps update={first} />
        </>
      )}
      {others.length > 0 && (
        <details>
          <summary>The next {plural(others.length, "lost update")}</summary>
          {others.map((update) => <><h3>A {title(update)}</h3><Steps update={update} /></>)}
        </details>
      )}
      <h3>Anomalies</h3>
      <ul class="lines assertions">{app.anomalies.map((a) => <AnomalyLine anomaly={a} />)}</ul>
      {app.notes && <ul class="note">{app.notes.map((note) => <li>Note: {note}</li>)}</ul>}
    </Card>
  );
}
