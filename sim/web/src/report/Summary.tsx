// The first sections of a report: the plots and the table that answer the scenario's question, and the verdict.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Card, Scroll } from "../controls";
import { plural } from "../format";
import { outcomes, settingsName } from "./assertions";
import type { Check, Metric, Plot, Report, Summary } from "./types";

const dataURL = (type: string, text: string) => `data:${type};charset=utf-8,${encodeURIComponent(text)}`;

interface FoldProps {
  id?: string;
  title: string;
  children: ComponentChildren;
}

/** A part of the report that is rendered only once the reader unfolds it. */
export function Fold({ id, title, children }: FoldProps) {
  const [open, setOpen] = useState(false);
  return (
    <details id={id} class="fold" onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>{title}</summary>
      {open && <div class="stack">{children}</div>}
    </details>
  );
}

function Figure({ plot }: { plot: Plot }) {
  const svg = dataURL("image/svg+xml", plot.svg);
  return (
    <figure>
      <img src={svg} alt={`Plot: ${plot.title}. A table below has its values.`} />
      <figcaption class="note">
        Download as{" "}
        <a href={svg} download={`plot-${plot.name}.svg`}>
          SVG
        </a>{" "}
        or{" "}
        <a href={dataURL("text/csv", plot.csv)} download={`plot-${plot.name}.csv`}>
          CSV
        </a>
      </figcaption>
    </figure>
  );
}

const Figures = ({ plots }: { plots: Plot[] }) => (
  <div class="plots">
    {plots.map((plot) => (
      <Figure plot={plot} />
    ))}
  </div>
);

function titleOf({ label, part = [], period }: Metric) {
  return [label, ...part.map((s) => s.value), ...(period ? [`${period.from} to ${period.to} s`] : [])].join(", ");
}

/** The variants are the columns of a table if there are few of them, and otherwise its rows. */
const showsMetricsAsRows = ({ variants }: Summary, metrics: Metric[]) =>
  variants.length <= 4 || metrics.length > Math.max(8, variants.length);

/** Lets no line break between a number and its unit. */
const keepUnits = (text: string) => text.replace(/(\d) (?![±(]|to |of )/g, "$1\u00a0");

function Estimates({ summary, metrics }: { summary: Summary; metrics: Metric[] }) {
  const titles = metrics.map(titleOf);
  const names = summary.variants.map((v) => settingsName(v.settings));
  if (metrics.some((m) => m.difference)) names.push("Difference");
  const byMetric = showsMetricsAsRows(summary, metrics);
  const [rows, columns] = byMetric ? [titles, names] : [names, titles];
  const value = ({ estimates, difference }: Metric, i: number) =>
    i < estimates.length ? (estimates[i]?.text ?? "not measured") : (difference?.text ?? "unknown");
  const text = (row: number, column: number) => (byMetric ? value(metrics[row], column) : value(metrics[column], row));
  return (
    <Scroll>
      <table class="estimates">
        {columns[0] && (
          <thead>
            <tr>
              <td />
              {columns.map((name) => (
                <th scope="col" class="number">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
        )}
        <tbody>
          {rows.map((name, i) => (
            <tr>
              <th scope="row">{name}</th>
              {columns.map((_, j) => (
                <td class="number">{keepUnits(text(i, j))}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Scroll>
  );
}

/** Shows what each step of a script has returned, which answers the question of most scripts. */
export function Steps({ summary: { variants, runs } }: { summary: Summary }) {
  const scripted = variants.filter((v) => v.transcript);
  if (scripted.length === 0) return null;
  return (
    <Card id="steps" title="Steps" about={runs > variants.length ? "These are the results of the first seed." : undefined}>
      {scripted.map(({ settings, transcript }) => (
        <>
          {settings && <h3>{settingsName(settings)}</h3>}
          <pre tabIndex={0}>{transcript!.join("\n")}</pre>
        </>
      ))}
    </Card>
  );
}

/** These limits keep a report within three screens until the reader unfolds something. */
const maxPlots = 6;
const maxRows = 12;

/** Shows the metrics that the scenario asks for, or the usual ones if it asks for none. */
export function Results({ report: { summary, plots: all = [] } }: { report: Report }) {
  const plots = all.filter((plot) => !plot.curve);
  const { metrics, other_metrics: others = [], over_time: overTime = [] } = summary;
  const [main, more] = metrics.length || overTime.length ? [metrics, others] : [others, []];
  if (!main.length && !overTime.length) return null;
  const table = main.length > 0 && <Estimates summary={summary} metrics={main} />;
  const rows = showsMetricsAsRows(summary, main) ? main.length : summary.variants.length;
  return (
    <Card id="results" title="Results" about={summary.basis}>
      {plots.length > 0 && <Figures plots={plots.slice(0, maxPlots)} />}
      {plots.length > maxPlots && (
        <Fold title={plural(plots.length - maxPlots, "more plot")}>
          <Figures plots={plots.slice(maxPlots)} />
        </Fold>
      )}
      {table && plots.length > 0 && rows > maxRows ? <Fold title="Values">{table}</Fold> : table}
      {overTime.length > 0 && (
        <Fold title="Values over time">
          <Estimates summary={summary} metrics={overTime} />
        </Fold>
      )}
      {more.length > 0 && (
        <Fold title="Other metrics">
          <Estimates summary={summary} metrics={more} />
        </Fold>
      )}
    </Card>
  );
}

/** Shows the metrics that every report has at fixed lists of times and quantiles. */
export function Curves({ report: { summary, plots = [] } }: { report: Report }) {
  if (!summary.curves) return null;
  return (
    <Fold id="curves" title="How fresh reads are, and how long writes take">
      <Card
        id="freshness"
        title="Freshness, propagation and latency"
        about={
          `${summary.basis} The share of fresh reads is shown only for those times after a write at which enough ` +
          "reads began. For shorter times, use fewer keys or more reads."
        }
      >
        <Figures plots={plots.filter((plot) => plot.curve)} />
        <Estimates summary={summary} metrics={summary.curves} />
      </Card>
    </Fold>
  );
}

const marks: Record<Check["status"], [sign: string, tone: string]> = {
  holds: ["✓", "good"],
  fails: ["✕", "bad"],
  "not seen": ["?", "soft"],
  "not checked": ["?", "soft"],
};

function Assertion({ check }: { check: Check }) {
  const [sign, tone] = marks[check.status];
  return (
    <li>
      <b class={tone} title={check.status}>
        {sign}
      </b>
      <div>
        {check.label}
        <small>
          <code>{check.assertion.replace(/^\{|\}$/g, "")}</code>
        </small>
      </div>
      <div>
        {check.result}
        {check.fails_in?.map((name) => (
          <>
            {" "}
            <span class="variant">{name}</span>
          </>
        ))}
        {check.note && <small>{check.note}</small>}
        {check.first && (
          <details>
            <summary>First violation</summary>
            <small>{check.first}.</small>
          </details>
        )}
      </div>
    </li>
  );
}

/** Names the expectations that were missed, each with its measured value. */
export function Missed({ summary }: { summary: Summary }) {
  const failed = summary.checks.filter((c) => c.status === "fails");
  const missed = failed.map((c) => `“${c.label}” is ${c.result}${c.fails_in ? `, with ${c.fails_in.join(" or ")}` : ""}`);
  return (
    <p id="missed" class="odd">
      Not as the scenario expects: {missed.join(". ")}. Each figure is from a single run.
    </p>
  );
}

const verdicts = { ...outcomes, missing: outcomes.expectation, measured: { sign: "", tone: "soft" } };

/** Shows the verdict, and each assertion with its result over all runs. */
export function Verdict({ summary }: { summary: Summary }) {
  const { sign, tone } = verdicts[summary.outcome];
  return (
    <Card id="summary" class={`summary-${tone}`} title={`${sign} ${summary.verdict.replace(/\.$/, "")}`.trim()}>
      {summary.failure && !summary.checks.some((c) => c.status === "fails") && <p>{summary.failure.message}</p>}
      {summary.checks.length > 0 && (
        <ul class="lines assertions">
          {summary.checks.map((check) => (
            <Assertion check={check} />
          ))}
        </ul>
      )}
    </Card>
  );
}
