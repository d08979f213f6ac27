// The first section of a report: the overall outcome, and each assertion with its result over all runs.

import { Card } from "../controls";
import { count, plural } from "../format";
import { decides, describeAssertion, describeResult, fails, fieldsOf, outcomes, range, variantName, withoutBraces } from "./assertions";
import { DataTable } from "./tables";
import type { Outcome, Report, Verdict } from "./types";

/** A verdict with the name of its run's variant. */
type Result = Verdict & { variant: string };

function markOf(verdicts: Verdict[]): [sign: string, title: string, tone: string] {
  const [{ verb }] = verdicts;
  if (verdicts.every((v) => v.not_checked)) return ["?", "not checked", "soft"];
  if (verb === "measure") return ["·", "measured", "soft"];
  if (verb === "sometimes") return verdicts.some((v) => v.holds) ? ["✓", "observed", "good"] : ["·", "not observed", "soft"];
  if (verdicts.some(fails)) return ["✕", "fails", "bad"];
  return verdicts.every((v) => v.holds) ? ["✓", "holds", "good"] : ["?", "not checked in some runs", "soft"];
}

/** An assertion with more metrics than this shows them in a collapsed table. */
const maxInlineMetrics = 8;

function Values({ results, failing }: { results: Result[]; failing: Result[] }) {
  const metrics = results[0].metrics?.length ?? 0;
  if (metrics > maxInlineMetrics) {
    const byName = Map.groupBy(results.flatMap((v) => v.metrics ?? []), (m) => m.name);
    return <DataTable title={`${metrics} metrics`} rows={[...byName]} columns={[["metric", ([name]) => name], ["value", ([, all]) => range(all)]]} />;
  }
  const variants = [...Map.groupBy(results, (v) => v.variant)];
  if (variants.length > 1 && metrics) return <>{variants.map(([name, all]) => <div><span class="variant">{name}</span> {describeResult(all)}</div>)}</>;
  if (!failing.length) return <>{describeResult(results)}</>;
  return <>{describeResult(failing)}{results.length > 1 && `, in ${failing.length} of ${plural(results.length, "run")}`}</>;
}

function Assertion({ results }: { results: Result[] }) {
  const [sign, title, tone] = markOf(results);
  const notHolding = results.filter((v) => decides(v) && !v.holds);
  const failing = notHolding.some(fails) ? notHolding.filter(fails) : notHolding;
  const first = results.find((v) => v.violations)?.first;
  const note = (failing.length ? failing : results).find((v) => v.note)?.note;
  const [{ text }] = results;
  const conditions = Object.entries(fieldsOf(fieldsOf(text).when ?? ""));
  return (
    <li>
      <b class={tone} title={title}>{sign}</b>
      <div>
        {describeAssertion(results[0])}
        {conditions.map(([name, value]) => <> <span class="variant">{name} = {value.replace(/[[\]]/g, "").replaceAll(", ", " or ")}</span></>)}
        <small><code>{withoutBraces(text).replace(/, when: .*$/, "")}</code></small>
      </div>
      <div>
        <Values results={results} failing={failing} />
        {note && <small>{note}</small>}
        {first && <details><summary>First violation</summary><small>{first}.</small></details>}
      </div>
    </li>
  );
}

function describeRuns({ runs, omitted = 0, omitted_failed: omittedFailed = 0 }: Report) {
  const total = runs.length + omitted;
  const failed = runs.filter((r) => r.outcome !== "passed").length + omittedFailed;
  if (failed) return `${failed} of ${plural(total, "run")} ${runs.some((r) => r.outcome === "unchecked") ? "did not pass" : "failed"}.`;
  return total > 1 ? `In ${total === 2 ? "both" : `all ${count(total)}`} runs.` : undefined;
}

export function Summary({ report }: { report: Report }) {
  const worst = (Object.keys(outcomes) as Outcome[]).flatMap((o) => report.runs.find((r) => r.outcome === o) ?? [])[0];
  const { sign, tone, text } = worst.outcome === "passed" && report.missing ? { ...outcomes.expectation, text: "An expected event never happened" } : outcomes[worst.outcome];
  const results = report.runs.flatMap((run) => run.verdicts.map((v) => ({ ...v, variant: variantName(run) })));
  return (
    <Card id="summary" class={`summary-${tone}`} title={`${sign} ${text}`} about={describeRuns(report)}>
      {worst.outcome === "unchecked" && <p>{worst.message}</p>}
      <ul class="lines assertions">{[...Map.groupBy(results, (v) => v.text).values()].map((same) => <Assertion results={same} />)}</ul>
    </Card>
  );
}
