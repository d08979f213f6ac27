// The selected run, its failure, its guarantees, and the differences between variants.

const outcomes = {
  passed: ["✓", "passed"],
  safety: ["✕", "failed: a guarantee was violated"],
  unpromised: ["✕", "failed: an assertion needs more than hearsay promises"],
  liveness: ["✕", "failed: the nodes did not converge in time"],
  expectation: ["!", "failed: a metric is out of range"],
  unchecked: ["?", "not checked"],
};

const variantName = (run) => (run.variant ?? []).map((s) => `${s.name} = ${s.value}`).join(", ");
const runName = (run) => [`seed ${run.seed}`, variantName(run)].filter(Boolean).join(", ");

// drawRun shows the facts of the selected run, and a square for each run to select it.
function drawRun(report, run, show) {
  const squares = [...Map.groupBy(report.runs, variantName)].flatMap(([name, runs]) => [
    el("span", { textContent: name || "seeds" }), el("div", { className: "seeds" }, ...runs.map((other) => {
      const [sign, says] = outcomes[other.outcome];
      const button = el("button", { type: "button", className: other.outcome, textContent: sign, title: `${runName(other)}: ${says}` });
      button.ariaLabel = button.title;
      button.ariaPressed = other === run;
      button.onclick = () => show(other);
      return button;
    }))]);
  const many = report.runs.length > 1;
  const fact = (name, value, more) => el("div", {}, el("dt", { textContent: name }), el("dd", {}, el("b", { textContent: value }), more && el("small", { textContent: ` ${more}` })));
  section("run", `${many ? "One run: s" : "S"}eed ${run.seed}${run.variant ? `, ${variantName(run)}` : ""}`,
    many ? "The rest of the page is about this run. Press a square to select another one." : "",
    many && el("div", { className: "map" }, ...squares),
    report.omitted && el("p", { className: "note", textContent: `${count(report.omitted)} more runs are not shown. ${report.omitted_failed ? `${count(report.omitted_failed)} of them did not pass` : "They all passed"}.` }),
    el("dl", { className: "facts" },
      report.live ? fact("took", time(run.took)) : fact("simulated", time(run.simulated), run.took ? `${digits(run.simulated / run.took)} × real time` : ""),
      fact("nodes", count(run.nodes)),
      fact("operations", count(run.operations)),
      !report.live && fact("events", count(run.events)),
      !report.live && fact("digest", "", run.digest)),
    run.denied?.length > 0 && el("ul", {}, ...run.denied.map((why) => el("li", { textContent: `Refused: ${why}` }))),
    run.notes?.length > 0 && el("ul", {}, ...run.notes.map((note) => el("li", { textContent: `Note: ${note}` }))),
    command(run.replay));
}

// drawFailure explains the failure with its smallest reproduction.
function drawFailure({ violates, expected, sentence, size, replay, diagram, notes, turning_point: turningPoint, chances }) {
  const rises = chances && chances.at(-1).failed / chances.at(-1).runs - chances[0].failed / chances[0].runs > 0.2;
  section("failure", expected ? `How this is violated: ${promises[violates][0].toLowerCase()}${promises[violates].slice(1)}` : "The failure", "",
    el("p", { className: "says", textContent: sentence }),
    el("p", { className: "note", textContent: `Smallest reproduction found: ${size}.` }),
    diagram && el("div", { className: "diagram", tabIndex: 0 }, picture(diagram, sentence)),
    diagram && el("ol", { className: "notes" }, ...notes.map((textContent) => el("li", { textContent }))),
    turningPoint && el("h3", { textContent: "When did it become unavoidable?" }),
    turningPoint && el("p", { textContent: turningPoint }),
    rises && chancesChart(chances),
    rises && dataTable([["other random delays from (s)", "n"], ["runs", "n"], ["failed", "n"]], () => chances.map((l) => [l.from, l.runs, l.failed])),
    command(replay));
}

// picture shows a diagram. An SVG in an image can neither run scripts nor load files.
const picture = (svg, alt) => el("img", { src: `data:image/svg+xml,${encodeURIComponent(svg)}`, alt });

function chancesChart(chances) {
  return lines({
    label: "Share of runs that fail, by the time after which their random delays differ", height: 170,
    x: { from: chances[0].from, to: chances.at(-1).from, format: (v) => `${digits(v)} s`, label: "random delays differ after this time" },
    y: { from: 0, to: 1, format: (v) => `${digits(100 * v)} %`, label: "Share of runs that fail" },
    series: [{ name: "", color: "bad", points: chances.map((l) => [l.from, l.failed / l.runs, `${l.failed} of ${l.runs} fail`]) }],
  });
}

// drawProperties shows which guarantees held, including those without an assertion.
function drawProperties(run) {
  if (!run.properties.length) return;
  const wanted = new Set(run.verdicts.filter((v) => v.verb === "always").map((v) => v.subject));
  const [held, broken] = [run.properties.filter((p) => !p.violations), run.properties.filter((p) => p.violations)];
  const level = (run.level ?? []).map(named).join(", ");
  section("properties", "Which guarantees clients had", `${level ? `The strongest: ${level}. ` : ""}The list includes guarantees without an assertion. No store that answers immediately in every region can have all of them.`,
    held.length > 0 && el("h3", { textContent: "Held" }),
    held.length > 0 && el("ul", { className: "guarantees" }, ...held.map((p) => el("li", {}, el("b", { className: "good", textContent: `✓ ${named(p.name)}`, title: promises[p.name] ?? "" }),
      el("small", { textContent: `0 of ${count(p.checked)}, so less than ${percent(Math.min(1, 3 / p.checked))}` })))),
    held.length > 0 && el("p", { className: "note", textContent: "Without a violation in n cases, the true share is below 3 / n with 95 % confidence." }),
    broken.length > 0 && el("h3", { textContent: "Violated" }),
    broken.length > 0 && el("p", { className: "note", textContent: "Press a guarantee to see its first violation." }),
    broken.length > 0 && el("ul", { className: "guarantees" }, ...broken.map((p) => el("li", {}, el("details", {},
      el("summary", {}, el("b", { className: wanted.has(p.name) ? "bad" : "", textContent: `✕ ${named(p.name)}` }),
        el("small", { textContent: `${count(p.violations)} of ${count(p.checked)}, ${percent(p.violations / p.checked)}${wanted.has(p.name) ? ", despite an assertion" : ""}` })),
      el("p", { className: "note", textContent: `First: ${p.message}.` }))))));
}

// drawComparison shows the differences between variants. A collapsed table has the rest.
function drawComparison(report) {
  const groups = [...Map.groupBy(report.runs, variantName)];
  if (groups.length < 2) return;
  const row = (name, tell, value) => ({ name, tell, values: groups.map(([, runs]) => value(runs)) });
  const metrics = [...new Map(report.runs.flatMap((r) => r.metrics.map((f) => [f.name, f]))).values()].map((f) => row(f.description, units[f.unit], (runs) => {
    const values = runs.flatMap((r) => r.metrics.filter((g) => g.name === f.name).map((g) => g.value));
    return values.length ? values.reduce((a, b) => a + b, 0) / values.length : null;
  }));
  const broken = new Set(report.runs.flatMap((r) => r.properties.filter((p) => p.violations).map((p) => p.name)));
  const guarantees = [...broken].map((name) => row(`“${named(name)}” violated`, percent, (runs) => {
    const all = runs.flatMap((r) => r.properties.filter((p) => p.name === name));
    const checked = all.reduce((n, p) => n + p.checked, 0);
    return checked ? all.reduce((n, p) => n + p.violations, 0) / checked : null;
  }));
  const differs = ({ values }) => Math.max(...values) > 1.25 * Math.min(...values);
  const [some, rest] = [true, false].map((want) => [...guarantees, ...metrics].filter((r) => differs(r) === want));
  const letter = (i) => String.fromCharCode(65 + i), many = groups.length > 2;
  const key = legend(...groups.map(([name], i) => [`${letter(i)}: ${name}`, `s${Math.min(i + 1, 6)}`]));
  const tabled = (rows) => el("div", { className: "scroll", tabIndex: 0 },
    table(["", ...groups.map(([name], i) => [many ? letter(i) : name, "n"])], rows.map((r) => [r.name, ...r.values.map((v) => (v == null ? "–" : r.tell(v)))]), "wide sided"));
  let curves = groups.map(([name, runs], i) => [name, runs.find((r) => r.freshness), `s${i + 1}`]).filter(([, run]) => run).slice(0, 6);
  if (!curves.some(([, run]) => run.freshness.overall.points.some((p) => p.fit < 0.95))) curves = []; // otherwise the curves look the same
  section("variants", "Differences between variants", some.length ? "Means over all seeds, for metrics that differ by at least 25 %." : "No metric differs by 25 % or more.",
    (many || curves.length > 1) && key,
    some.length > 0 && tabled(some),
    rest.length > 0 && el("details", {}, el("summary", { textContent: `${rest.length} metrics with small differences` }), tabled(rest)),
    curves.length > 1 && el("h3", { textContent: "Chance that a read sees the latest write" }),
    curves.length > 1 && freshnessChart(curves.map(([, run, color], i) => ({ name: letter(i), curve: run.freshness.overall, color }))),
    curves.length > 1 && dataTable(["variant", ["after (s)", "n"], ["reads", "n"], ["fresh", "n"], ["share", "n"]],
      () => curves.flatMap(([name, run]) => run.freshness.overall.points.map((p) => [name, p.after, p.reads, p.fresh, digits(p.fresh / p.reads)]))));
}
