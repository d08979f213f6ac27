// The assertions of all runs, in words, with their results.

// promises describe the properties.
const promises = {
  contract: "All promises of hearsay hold",
  no_thin_air_reads: "Reads only return written values",
  read_your_writes: "Clients see their own writes, or newer ones",
  monotonic_reads: "A client's reads never go back in time",
  monotonic_writes: "A client's writes take effect in order",
  writes_follow_reads: "A reader of an answer also sees the question",
  causal: "A reader of a write also sees everything that led to it",
  session_tokens: "Each bookmark covers the one before",
  region_read_your_writes: "A region shows every write that it has acknowledged",
  honest_staleness: "No read is staler than it claims",
  bounded_staleness: "No read is staler than the limit",
  lww_inversion: "A later write wins over an earlier one",
  linearizable: "Each key behaves like a single copy",
  convergence: "All nodes are equal at the end",
  no_lost_acked_write: "Acknowledged writes survive crashes",
  no_resurrection: "Deleted values stay deleted",
  hlc_monotone: "A node's timestamps only grow",
  hlc_bounded: "No timestamp is too far ahead",
  availability: "Every operation gets an answer within 2 s",
};

// events describe the events of nodes.
const events = {
  clock_skew_detected: "a node notices that its clock is wrong",
  entries_collected: "tombstones are collected",
  pull_sent: "a node asks for missing writes",
  update_lost: "a lost update is reported",
};

const asked = { get: "Reads", put: "Writes", delete: "Deletions", list: "Lists" };

// measures describe the metrics, with the fields of an assertion.
const measures = {
  availability: (f) => `${asked[f.kind] ?? "Operations"} answered within 2 s`,
  latency: (f) => `Latency of ${f.quantile ?? "99%"} of the ${(asked[f.kind] ?? "operations").toLowerCase()}`,
  t_visibility: (f) => `Reads that see the latest write${/^\[/.test(f.at) ? ", by the time since then" : `, ${f.at ?? "0s"} after it`}`,
  pbs_error: () => "Difference from the prediction by delays alone",
  propagation: (f) => `Time until ${f.quantile ?? "99%"} of the writes are on every node`,
  staleness: (f) => `Staleness of ${f.quantile ?? "99%"} of the reads`,
  missed_versions: (f) => `Writes missed by ${f.quantile ?? "99%"} of the stale reads`,
  stale_reads: () => "Reads that miss an acknowledged write",
  replicas_alike: () => "How often all nodes give the same answer for a key",
  furthest_behind: () => "Lag of the slowest node",
  converged: () => "Time from the healing until all nodes are equal",
  messages_per_second: () => "Messages sent by a node each second",
  messages_per_write: () => "Messages sent for each write",
  bytes_per_write: () => "Bytes sent for each write",
  lost_increments: () => "Increments missing at the end",
  lost_updates: () => "Lost updates (overwritten by a concurrent write)",
};

// fieldsOf parses an assertion as written in the file.
function fieldsOf(text) {
  const fields = {};
  for (const [, name, value] of text.replace(/^\{|\}$/g, "").matchAll(/(\w+): ((?:\{[^}]*\}|\[[^\]]*\]|"[^"]*"|[^,{["])+)/g)) fields[name] = value.replace(/^"|"$/g, "");
  return fields;
}

// scopeOf describes the operations that an assertion covers.
function scopeOf(f) {
  const place = (s) => s.replace(/^\w+:/, "");
  const but = /^all_but\((.*)\)$/.exec(f.on ?? "")?.[1];
  const at = but ? `, everywhere except ${place(but)}` : f.on ? `, at ${place(f.on)}` : "";
  const when = f.after && f.within ? `, for ${f.within} from ${f.after} on` : f.after ? `, from ${f.after} on` : f.within ? `, within ${f.within}` : "";
  return at + when + (f.except ? `, except during “${f.except}”` : "");
}

// inWords describes an assertion.
function inWords({ text, verb, subject }) {
  const f = fieldsOf(text);
  if (verb === "expect" || verb === "measure") {
    const bound = f.ge && f.le ? `: ${f.ge} to ${f.le}` : f.ge ? `: at least ${f.ge}` : f.le ? `: at most ${f.le}` : "";
    return (measures[subject]?.(f) ?? named(subject)) + scopeOf(f) + bound;
  }
  const [, event] = /^event\.(.*)/.exec(subject) ?? [];
  if (event) return `At least once, ${events[event] ?? `“${named(event)}” is reported`}`;
  const property = subject.replace(/\.violated$/, "");
  const promise = (promises[property] ?? named(property)) + scopeOf(f);
  return verb === "always" ? promise : `Not always: ${promise[0].toLowerCase()}${promise.slice(1)}`;
}

// resultOf describes the result of an assertion over several runs.
function resultOf(verdicts) {
  const unchecked = verdicts.filter((v) => v.not_checked);
  if (unchecked.length === verdicts.length) return `not checked: ${unchecked[0].message}`;
  const late = verdicts.find((v) => v.verb === "always" && fails(v) && !v.violations);
  if (late) return late.message;
  const of = verdicts.reduce((n, v) => n + (v.checked ?? 0), 0), broken = verdicts.reduce((n, v) => n + (v.violations ?? 0), 0);
  if (broken) return `violated in ${count(broken)} of ${plural(of, "case")}, ${percent(broken / of)}`;
  if (of) return `held in ${of === 1 ? "the only case" : `all ${count(of)} cases`}`;
  const metrics = verdicts.flatMap((v) => v.metrics ?? []);
  if (/^event/.test(verdicts[0].subject)) return `occurred ${range(metrics, count) === "1" ? "once" : `${range(metrics, count)} times`}`;
  if (!metrics.length) return verdicts.find((v) => !v.holds && v.verb !== "sometimes")?.message ?? verdicts.find((v) => v.holds)?.message ?? verdicts[0].message;
  return [...Map.groupBy(metrics, (f) => f.name)].map(([name, all]) => `${name ? `${name} ` : ""}${range(all)}`).join(", ");
}

function range(metrics, tell = units[metrics[0].unit]) {
  const measured = metrics.filter((f) => f.of).map((f) => f.value);
  if (!measured.length) return "nothing to measure";
  const [low, high] = [tell(Math.min(...measured)), tell(Math.max(...measured))];
  return low === high ? low : `${low} to ${high}`;
}

const decides = (v) => v.verb === "always" || v.verb === "never" || v.verb === "expect";
const fails = (v) => !v.holds && !v.not_checked;

// signOf returns the mark for an assertion. For sometimes, one run is enough.
function signOf(verdicts) {
  const [{ verb }] = verdicts;
  if (verdicts.every((v) => v.not_checked)) return ["?", "not checked", "note"];
  if (verb === "measure") return ["·", "measured", "note"];
  if (verb === "sometimes") return verdicts.some((v) => v.holds) ? ["✓", "observed", ""] : ["·", "not observed", "note"];
  if (verdicts.some(fails)) return ["✕", "fails", "bad"];
  return verdicts.every((v) => v.holds) ? ["✓", "holds", ""] : ["?", "not checked in some runs", "note"];
}

const manyMetrics = 8;

function answer(text, results) {
  const verdicts = results.map(([, v]) => v);
  const [sign, word, kind] = signOf(verdicts);
  const notHolding = verdicts.filter((v) => decides(v) && !v.holds);
  const failing = notHolding.some(fails) ? notHolding.filter(fails) : notHolding;
  const variants = [...Map.groupBy(results, ([run]) => variantName(run))];
  const metrics = verdicts[0].metrics?.length ?? 0;
  let result;
  if (metrics > manyMetrics) {
    result = [dataTable(["", ["", "n"]], () => [...Map.groupBy(verdicts.flatMap((v) => v.metrics), (f) => f.name)].map(([name, all]) => [name, range(all)]), undefined, `${metrics} metrics`)];
  } else if (variants.length > 1 && metrics) {
    result = variants.map(([name, of]) => el("div", {}, el("span", { className: "variant", textContent: name }), ` ${resultOf(of.map(([, v]) => v))}`));
  } else {
    result = [resultOf(failing.length ? failing : verdicts), failing.length > 0 && verdicts.length > 1 && `, in ${failing.length} of ${plural(verdicts.length, "run")}`];
  }
  const first = verdicts.find((v) => v.violations)?.first, note = (failing.length ? failing : verdicts).find((v) => v.note)?.note;
  const asks = text.replace(/^\{|\}$/g, "").replace(/, when: .*$/, "");
  const when = fieldsOf(fieldsOf(text).when ?? "");
  return el("li", {}, el("span", { className: `mark ${kind}`, textContent: sign, title: word }),
    el("div", {}, inWords(verdicts[0]), ...Object.entries(when).map(([name, value]) => el("span", { className: "variant", textContent: `${name} = ${value.replace(/[[\]]/g, "").replaceAll(", ", " or ")}` })), el("small", {}, el("code", { textContent: asks }))),
    el("div", {}, ...result, note && el("small", { textContent: note }), first && el("details", {}, el("summary", { textContent: "The first case" }), el("small", { textContent: `${first}.` }))));
}

const endings = {
  passed: ["✓", "Passed"],
  safety: ["✕", "Failed: a guarantee was violated"],
  unpromised: ["✕", "Failed: an assertion needs more than hearsay promises"],
  liveness: ["✕", "Failed: the nodes did not converge in time"],
  expectation: ["!", "Failed: a metric is out of range"],
  unchecked: ["?", "Not checked: the run did not examine all that the scenario asks"],
};

// drawAnswer shows all assertions with their results.
function drawAnswer(report) {
  const outcome = ["safety", "liveness", "unpromised", "expectation", "unchecked"].find((o) => report.runs.some((r) => r.outcome === o)) ?? "passed";
  const missing = outcome === "passed" && report.missing?.length;
  const [sign, title] = missing ? ["!", "An expected event never happened"] : endings[outcome];
  const runs = report.runs.length + (report.omitted ?? 0), failed = report.runs.filter((r) => r.outcome !== "passed").length + (report.omitted_failed ?? 0);
  const results = Map.groupBy(report.runs.flatMap((run) => run.verdicts.map((v) => [run, v])), ([, v]) => v.text);
  const part = section("answer", `${sign} ${title}`, failed ? `${failed} of ${plural(runs, "run")} ${report.runs.some((r) => r.outcome === "unchecked") ? "did not pass" : "failed"}.` : runs > 1 ? `In ${runs === 2 ? "both" : `all ${count(runs)}`} runs.` : "",
    outcome === "unchecked" && el("p", { textContent: report.runs.find((r) => r.outcome === outcome).message }),
    el("ul", { className: "asked" }, ...[...results].map(([text, verdicts]) => answer(text, verdicts))));
  part.className = missing ? "expectation" : outcome;
}
