// Describes assertions, their results and the outcomes of runs in plain English.

import { count, plural } from "../format";
import { sum } from "./statistics";
import type { Measurement, Outcome, Run, Verdict } from "./types";
import { percent, units } from "./units";

/** The outcomes of a run, from the most to the least severe. `tone` is the CSS class that colors it. */
export const outcomes: Record<Outcome, { sign: string; tone: string; text: string }> = {
  safety: { sign: "✕", tone: "bad", text: "Failed: a guarantee was violated" },
  liveness: { sign: "✕", tone: "bad", text: "Failed: the nodes did not converge in time" },
  unpromised: { sign: "✕", tone: "bad", text: "Failed: an assertion needs more than hearsay guarantees" },
  expectation: { sign: "!", tone: "warning", text: "Failed: a metric is out of range" },
  unchecked: { sign: "?", tone: "warning", text: "Not checked: the run did not examine everything that the scenario asserts" },
  passed: { sign: "✓", tone: "good", text: "Passed" },
};

export const variantName = (run: Run) => (run.variant ?? []).map((s) => `${s.name} = ${s.value}`).join(", ");

const guarantees: Record<string, string> = {
  contract: "All of hearsay's guarantees hold",
  no_thin_air_reads: "Reads only return values that were written",
  read_your_writes: "Clients see their own writes, or newer ones",
  monotonic_reads: "A client's reads never go back in time",
  monotonic_writes: "A client's writes take effect in order",
  writes_follow_reads: "A client that sees a reply also sees the message it replies to",
  causal: "A client that sees a write also sees everything that led to it",
  session_tokens: "Each bookmark covers the previous one",
  region_read_your_writes: "A region shows every write that it has acknowledged",
  honest_staleness: "No read is staler than it claims",
  bounded_staleness: "No read is staler than the limit",
  lww_inversion: "A later write wins over an earlier one",
  linearizable: "Each key behaves like a single copy",
  convergence: "All nodes are equal at the end",
  no_lost_acked_write: "Acknowledged writes survive crashes",
  no_resurrection: "Deleted values stay deleted",
  hlc_monotone: "A node's timestamps only increase",
  hlc_bounded: "No timestamp is too far ahead",
  availability: "Every operation gets a response within 2 s",
};

const shortNames: Record<string, string> = { lww_inversion: "no LWW inversion", hlc_monotone: "HLC monotone", hlc_bounded: "no HLC ahead" };

/** Returns the short, readable name of a property, metric or event. */
export const nameOf = (id: string) => shortNames[id] ?? id.replaceAll("_", " ");

/** Returns a sentence that states a property. */
export const describeGuarantee = (property: string) => guarantees[property] ?? nameOf(property);

export const uncapitalize = (text: string) => text[0].toLowerCase() + text.slice(1);

const events: Record<string, string> = {
  clock_skew_detected: "a node notices that its clock is wrong",
  entries_collected: "tombstones are collected",
  pull_sent: "a node asks for missing writes",
  update_lost: "a lost update is reported",
};

type Fields = Record<string, string>;

const operations = (f: Fields) => ({ get: "Reads", put: "Writes", delete: "Deletes", list: "Lists" })[f.kind] ?? "Operations";

const metrics: Record<string, (f: Fields) => string> = {
  availability: (f) => `${operations(f)} that succeed within 2 s`,
  latency: (f) => `Latency of ${f.quantile ?? "99%"} of ${operations(f).toLowerCase()}`,
  t_visibility: (f) => `Reads that see the latest write${/^\[/.test(f.at) ? ", by the time since that write" : `, ${f.at ?? "0s"} after it`}`,
  pbs_error: () => "Deviation from the freshness that delays alone predict",
  propagation: (f) => `Time until ${f.quantile ?? "99%"} of writes are on every node`,
  staleness: (f) => `Staleness of ${f.quantile ?? "99%"} of reads`,
  missed_versions: (f) => `Writes missed by ${f.quantile ?? "99%"} of stale reads`,
  stale_reads: () => "Reads that miss an acknowledged write",
  replicas_alike: () => "How often all nodes return the same value for a key",
  furthest_behind: () => "Lag of the slowest node",
  converged: () => "Time to converge after the last fault heals",
  messages_per_second: () => "Messages sent per node and second",
  messages_per_write: () => "Messages sent per write",
  bytes_per_write: () => "Bytes sent per write",
  lost_increments: () => "Increments missing at the end",
  lost_updates: () => "Lost updates (overwritten by a concurrent write)",
};

export const withoutBraces = (text: string) => text.replace(/^\{|\}$/g, "");

/** Parses the top-level fields of an assertion, which is a YAML flow mapping. */
export function fieldsOf(text: string): Fields {
  const matches = withoutBraces(text).matchAll(/(\w+): ((?:\{[^}]*\}|\[[^\]]*\]|"[^"]*"|[^,{["])+)/g);
  return Object.fromEntries([...matches].map(([, name, value]) => [name, value.replace(/^"|"$/g, "")]));
}

/** Describes the nodes and the period that an assertion covers. */
function describeScope(f: Fields): string {
  const place = (selector: string) => selector.replace(/^\w+:/, "");
  const excluded = /^all_but\((.*)\)$/.exec(f.on ?? "")?.[1];
  const where = excluded ? `, everywhere except ${place(excluded)}` : f.on ? `, at ${place(f.on)}` : "";
  const when = f.after && f.within ? `, for ${f.within} from ${f.after} on` : f.after ? `, from ${f.after} on` : f.within ? `, within ${f.within}` : "";
  return where + when + (f.except ? `, except during “${f.except}”` : "");
}

export function describeAssertion({ text, verb, subject }: Verdict): string {
  const f = fieldsOf(text);
  if (verb === "expect" || verb === "measure") {
    const bound = f.ge && f.le ? `: ${f.ge} to ${f.le}` : f.ge ? `: at least ${f.ge}` : f.le ? `: at most ${f.le}` : "";
    return (metrics[subject]?.(f) ?? nameOf(subject)) + describeScope(f) + bound;
  }
  const event = /^event\.(.*)/.exec(subject)?.[1];
  if (event) return `At least once, ${events[event] ?? `“${nameOf(event)}” is reported`}`;
  const guarantee = describeGuarantee(subject.replace(/\.violated$/, "")) + describeScope(f);
  return verb === "always" ? guarantee : `Not always: ${uncapitalize(guarantee)}`;
}

/** Reports whether an assertion must hold in every run. */
export const decides = (v: Verdict) => v.verb === "always" || v.verb === "never" || v.verb === "expect";
export const fails = (v: Verdict) => !v.holds && !v.not_checked;

/** Summarizes the verdicts of one assertion over several runs. */
export function describeResult(verdicts: Verdict[]): string {
  if (verdicts.every((v) => v.not_checked)) return `not checked: ${verdicts[0].message}`;
  const uncounted = verdicts.find((v) => v.verb === "always" && fails(v) && !v.violations);
  if (uncounted) return uncounted.message;
  const cases = sum(verdicts, (v) => v.checked ?? 0), violations = sum(verdicts, (v) => v.violations ?? 0);
  if (violations) return `violated in ${count(violations)} of ${plural(cases, "case")}, ${percent(violations / cases)}`;
  if (cases) return `held in ${cases === 1 ? "the only case" : `all ${count(cases)} cases`}`;
  const measured = verdicts.flatMap((v) => v.metrics ?? []);
  if (verdicts[0].subject.startsWith("event")) {
    const times = range(measured, count);
    return `occurred ${times === "1" ? "once" : `${times} times`}`;
  }
  if (!measured.length) return (verdicts.find((v) => !v.holds && v.verb !== "sometimes") ?? verdicts.find((v) => v.holds) ?? verdicts[0]).message;
  return [...Map.groupBy(measured, (m) => m.name)].map(([name, all]) => `${name} ${range(all)}`.trim()).join(", ");
}

/** Formats the lowest and the highest of several measurements of one metric. */
export function range(measurements: Measurement[], format: (value: number) => string = units[measurements[0].unit]): string {
  const values = measurements.filter((m) => m.of).map((m) => m.value);
  if (!values.length) return "nothing to measure";
  const low = format(Math.min(...values)), high = format(Math.max(...values));
  return low === high ? low : `${low} to ${high}`;
}
