// Freshness, propagation, latencies, traffic and clocks.

const least = 1e-4; // start of the time axes, in seconds
const since = (s) => (s <= least ? "≤ 100 µs" : time(s));
const latency = (s) => (s <= least ? "0" : time(s));

function freshnessChart(curves) {
  const last = Math.max(...curves.flatMap((c) => c.curve.points.map((p) => p.after)), 1);
  return lines({
    label: "Share of reads that saw the latest write, by the time since it was acknowledged",
    x: { log: true, from: least, to: last, format: since, label: "time since the acknowledgement, log scale", reads: "after the acknowledgement" },
    y: { from: 0, to: 1, format: (v) => `${digits(100 * v)} %`, exact: percent },
    series: curves.flatMap(({ name, curve, color, predicted }) => [{
      name, color,
      points: curve.points.map((p) => [Math.max(least, p.after), p.fit, `${percent(p.fit)}; at this point ${p.fresh} of ${p.reads}`]),
      band: curves.length < 2 && confidence(curve.points),
    }, predicted && {
      name: "predicted", color: "s2", width: 1.2, points: curve.points.map((p) => [Math.max(least, p.after), p.predicted ?? 0]),
    }].filter(Boolean)),
  });
}

// confidence returns Wilson's 95 % interval for each step of the fit.
function confidence(points) {
  const z = 1.96;
  return [...Map.groupBy(points, (p) => p.fit).values()].flatMap((step) => {
    const n = step.reduce((sum, p) => sum + p.reads, 0), fresh = step.reduce((sum, p) => sum + p.fresh, 0);
    const middle = (fresh + (z * z) / 2) / (n + z * z), spread = (z / (n + z * z)) * Math.sqrt((fresh * (n - fresh)) / n + (z * z) / 4);
    // Rounding may move the upper limit slightly below 1.
    return step.map((p) => [Math.max(least, p.after), Math.min(p.fit, middle - spread), Math.max(p.fit, middle + spread)]);
  });
}

function drawFreshness(run) {
  const f = run.freshness;
  if (!f?.overall.reads) return;
  const stale = run.metrics.find((g) => g.name === "stale_reads");
  if (!stale.value) return section("freshness", "Every read was fresh", `None of ${count(stale.of)} reads missed a write that was acknowledged before it began.`);
  const when = (at) => (at == null ? "not reached" : at === 0 ? "0" : time(at));
  const reached = [["90 %", f.overall.p90], ["99 %", f.overall.p99], ["99.9 %", f.overall.p999]].filter(([, at]) => at != null)
    .map(([share, at]) => `${share} ${at === 0 ? "immediately" : `after ${time(at)}`}`);
  const rows = () => [["all", "", f.overall], ...f.pairs.map((p) => [p.from, p.to, p])].map(([from, to, c]) => [from, to, c.reads, c.p90, c.p99, c.p999]);
  // The largest share for which most pairs of regions have enough reads.
  const level = [["99 %", "p99"], ["90 %", "p90"]].find(([, key]) => f.pairs.filter((p) => p[key] != null).length > f.pairs.length / 2);
  const chart = freshnessChart([{ name: "measured", curve: f.overall, color: "s1", predicted: true }]);
  section("freshness", "How fresh reads are",
    `${percent(stale.value)} of ${count(stale.of)} reads missed a write that was acknowledged before they began. The chart shows the share of fresh reads by the time since the write. The measured curve is the most likely one that never falls, with 95 % confidence. The predicted curve follows from link and disk delays alone.`,
    level ? beside(chart, f.pairs, `Time until ${level[0]} of reads see a write`, (p) => p[level[1]], when, "written ↓ read →") : chart,
    el("p", { className: "note", textContent: reached.length ? `Share of reads that see the latest write: ${reached.join(", ")}.`
      : f.overall.points.at(-1).fit < 0.9 ? "The share of fresh reads never reaches 90 %."
        : "There are too few reads to tell when 90 % of them see the latest write." }),
    dataTable([["after (s)", "n"], ["reads", "n"], ["fresh", "n"], ["measured", "n"], ["predicted", "n"]],
      () => f.overall.points.map((p) => [p.after, p.reads, p.fresh, digits(p.fit), digits(p.predicted ?? 0)]), undefined, "The curve as a table"),
    dataTable(["written in", "read in", ["reads", "n"], ["90 % (s)", "n"], ["99 % (s)", "n"], ["99.9 % (s)", "n"]], rows,
      () => rows().map(([a, b, n, ...at]) => [a, b, count(n), ...at.map((t) => when(t))]), "By region as a table"));
}

function drawStaleness(run) {
  const s = run.staleness;
  if (!s?.ages.length) return;
  const share = (n) => n / s.reads;
  const shown = s.ages.map((age, i) => [Math.max(least, age), share(s.older[i]), `${percent(share(s.older[i]))} of the reads`]);
  const writes = (m) => (m.to === m.from ? plural(m.from, "write") : m.to ? `${count(m.from)} to ${count(m.to)}` : `${count(m.from)} and more`);
  const missed = s.missed.filter(([, reads]) => reads).map(([from, reads], i) => {
    const [next, more] = s.missed[i + 1] ?? [0, 0];
    return { from, to: next && next - 1, reads: reads - more };
  });
  const most = Math.max(...missed.map((m) => m.reads));
  section("staleness", "How stale the other reads were",
    "A stale read returns a version that an acknowledged write had replaced. The charts show how long ago that was, and how many such writes the read missed.",
    el("div", { className: "pair" },
      lines({
        label: "Share of reads that are staler than a time", height: 230, steps: true,
        x: { log: true, from: least, to: Math.max(shown.at(-1)[0], 1e-2), format: since, label: "replaced at least this long ago, log scale", reads: "and more" },
        y: { log: true, from: 10 ** Math.floor(Math.log10(shown.at(-1)[1])), to: 1, format: (v) => `${digits(100 * v)} %`, label: "Share of all reads, log scale" },
        series: [{ name: "", color: "s1", points: shown }],
      }),
      el("div", { className: "bars" }, el("h3", { textContent: "Writes that a stale read missed" }), table(["", "", ["reads", "n"]],
        missed.map((m) => [writes(m), bar(m.reads / most), percent(share(m.reads))])))),
    dataTable([["staler than (s)", "n"], ["reads", "n"], ["of", "n"]], () => s.ages.map((age, i) => [digits(age), s.older[i], s.reads])),
    dataTable([["writes missed, from", "n"], ["to", "n"], ["reads", "n"], ["of", "n"]], () => missed.map((m) => [m.from, m.to || "", m.reads, s.reads]), undefined, "The bars as a table"));
}

// bar returns a bar with the given share of the full width.
const bar = (share) => el("i", { className: "bar", style: `width: ${(100 * share).toFixed(1)}%` });

// beside puts a table by region next to a chart, or below it if there are many regions.
function beside(chart, pairs, title, ...heatOf) {
  const regions = new Set(pairs.map((p) => p.from)).size;
  if (regions < 2) return chart;
  return el("div", { className: regions < 7 ? "pair" : "" }, chart, el("div", {}, el("h3", { textContent: title }), heat(pairs, ...heatOf)));
}

// heat returns a table of pairs of regions. Darker cells have larger values. With many regions,
// only tooltips show the numbers.
function heat(pairs, value, format, corner) {
  const names = [...new Set(pairs.flatMap((p) => [p.from, p.to]))];
  const many = names.length > 10;
  const most = Math.max(...pairs.map((p) => value(p) ?? 0), 1e-9);
  const values = new Map(pairs.map((p) => [`${p.from} ${p.to}`, value(p)]));
  const rows = names.filter((from) => pairs.some((p) => p.from === from));
  const cell = (from, to) => {
    const v = values.get(`${from} ${to}`);
    const label = v == null ? "–" : format(v);
    const td = el("td", { className: v == null ? "none" : "", textContent: many ? "" : label, title: many ? `${from} → ${to}: ${label}` : "" });
    td.style.setProperty("--far", `${Math.min(100, (100 * (v ?? 0)) / most)}%`);
    return td;
  };
  const scale = el("p", { className: "note", textContent: `The darkest square is ${format(most)}. Point at a square to see its value.` });
  return el("div", { className: "scroll", tabIndex: 0 }, many ? scale : "", el("table", { className: many ? "heat many" : "heat" },
    el("thead", {}, el("tr", {}, el("th", { textContent: corner }), ...names.map((n) => el("th", { scope: "col" }, el("span", { textContent: n }))))),
    el("tbody", {}, ...rows.map((from) => el("tr", {}, el("th", { scope: "row", textContent: from }), ...names.map((to) => cell(from, to)))))));
}

function drawPropagation(run) {
  const s = run.propagation;
  if (!s) return;
  const line = (name, i, color, width) => ({ name, color, width, points: s.points.map((p) => [Math.max(least, p[0]), p[i] / s.nodes]) });
  const rows = () => s.pairs.map((p) => [p.from, p.to, p.cases, p.p50, p.p99, p.max]);
  section("propagation", "How writes spread",
    `The share of the ${count(s.nodes)} nodes that hold a write or a newer one. The lines are for 50, 90 and 99 % of ${count(s.writes)} acknowledged writes, and for the slowest write.`,
    beside(lines({
      label: "Share of nodes that hold a write, by the time since it was acknowledged", steps: true,
      x: { log: true, from: least, to: Math.max(s.points.at(-1)[0], 1e-2), format: since, label: "time since the acknowledgement, log scale", reads: "after the acknowledgement" },
      y: { from: 0, to: 1, format: (v) => `${digits(100 * v)} %`, exact: (v) => `${Math.round(v * s.nodes)} of ${s.nodes} nodes` },
      series: [line("half", 1, "s1", 2.4), line("90 %", 2, "s3", 2), line("99 %", 3, "s2", 1.6), line("slowest", 4, "s4", 1.4)],
    }), s.pairs, "Time until a node has 99 % of writes", (p) => p.p99, time, "from ↓ to →"),
    dataTable(["from", "to", ["cases", "n"], ["half (s)", "n"], ["99 % (s)", "n"], ["last (s)", "n"]], rows,
      () => rows().map(([a, b, n, ...at]) => [a, b, count(n), ...at.map(time)])));
}

// drawRefusals shows why operations got no answer.
function drawRefusals(run) {
  const refusals = run.refusals ?? [];
  if (!refusals.length) return;
  const rows = [...Map.groupBy(refusals, (r) => r.reason)].map(([reason, all]) => [reason, all.reduce((n, r) => n + r.count, 0)]).sort((a, b) => b[1] - a[1]);
  section("refusals", "Why operations got no answer", "The reasons that clients got.",
    el("div", { className: "scroll", tabIndex: 0 }, table(["reason", ["operations", "n"]], rows.map(([reason, n]) => [reason, count(n)]))),
    dataTable(["operation", "region", "reason", ["operations", "n"]], () => refusals.map((r) => [r.kind, r.region, r.reason, r.count]), undefined, "By operation and region"));
}

const quantileShares = [0, 0.25, 0.5, 0.75, 0.9, 0.95, 0.98, 0.99, 0.995, 0.998, 0.999, 0.9995, 0.9998, 0.9999, 1];

function drawLatencies(run) {
  const all = (run.latencies ?? []).filter((l) => !l.region);
  if (!all.length) return;
  // Each nine of the quantile has the same width. The slowest of n operations is at 1 - 1/n.
  const curveOf = (l) => quantileShares.flatMap((q, i) => {
    const at = q === 1 ? l.count : 1 / (1 - q);
    return at < l.count || q === 1 ? [[at, Math.max(least, l.times[i])]] : [];
  });
  const colors = { put: "s1", delete: "s2", get: "s3", list: "s4" };
  const most = Math.max(...all.flatMap((l) => l.times), 1e-3);
  const curve = (l) => ({ name: l.kind, color: colors[l.kind], points: curveOf(l) });
  const cell = (l, q) => l.times[quantileShares.indexOf(q)];
  const shares = [0.5, 0.9, 0.99, 0.999, 1];
  const rows = () => run.latencies.map((l) => [l.kind, l.region ?? "all", l.count, ...shares.map((q) => cell(l, q))]);
  const atOnce = all.filter((l) => l.times.at(-1) === 0).map((l) => l.kind);
  const drawn = all.filter((l) => l.times.at(-1) > 0);
  section("latency", "How long operations took",
    `Answered operations, measured by clients next to their node.${atOnce.length ? ` The node answered every ${atOnce.join(" and every ")} immediately, from memory.` : ""}`,
    drawn.length > 0 && lines({
      label: "Latency by percentile", steps: false,
      x: { log: true, from: 1, to: Math.max(...drawn.map((l) => l.count), 100), label: "share of operations that took no longer",
        format: (v) => `${(100 - 100 / v).toFixed(Math.max(0, Math.ceil(Math.log10(v) - 1e-9) - 2))} %` },
      y: { log: true, from: least, to: most * 1.2, format: latency, label: "Latency, log scale" },
      series: drawn.map(curve),
    }),
    dataTable(["operation", "region", ["answered", "n"], ...["50 %", "90 %", "99 %", "99.9 %", "all"].map((s) => [`${s} (s)`, "n"])], rows,
      () => rows().map(([a, b, n, ...at]) => [a, b, count(n), ...at.map(time)])));
}

function drawTraffic(run) {
  const t = run.traffic;
  if (!t) return;
  const per = (n) => n / Math.max(t.writes, 1);
  const most = Math.max(...t.by_class.map((p) => p.bytes));
  const rows = () => [...t.by_class.map((p) => [p.class, "", "", p]), ...t.by_regions.map((l) => ["", l.from, l.to, l])].map(([p, a, b, f]) => [p, a, b, f.messages, f.bytes]);
  section("traffic", "Traffic between nodes",
    `All traffic after the warmup divided by ${plural(t.writes, "write")}, including the traffic of idle times.`,
    el("div", { className: "pair" }, el("div", { className: "scroll" }, table(["for", ["messages a write", "n"], ["bytes a write", "n"], ""],
      t.by_class.map((p) => [p.class, digits(per(p.messages)), bytes(per(p.bytes)), el("div", { style: "width: min(8vw, 12rem)" }, bar(p.bytes / most))]))),
    t.by_regions.length > 1 && el("div", {}, el("h3", { textContent: "By region" }), heat(t.by_regions, (l) => l.bytes, bytes, "from ↓ to →"))),
    dataTable(["for", "from", "to", ["messages", "n"], ["bytes", "n"]], rows, () => rows().map(([p, a, b, n, size]) => [p, a, b, count(n), bytes(size)])));
}

function drawClocks(run) {
  const c = run.clocks;
  if (!c?.at.length) return;
  const all = c.nodes.flatMap((n) => n.errors);
  const most = Math.max(...all.map(Math.abs), 1e-3) * 1.15;
  const worst = c.nodes.map((n) => [n.node, n.errors.reduce((a, b) => (Math.abs(b) > Math.abs(a) ? b : a), 0)]).sort((a, b) => Math.abs(b[1]) - Math.abs(a[1]));
  const rows = () => c.at.flatMap((at, i) => c.nodes.map((n) => [digits(at), n.node, n.errors[i]]));
  const tabled = dataTable([["at (s)", "n"], "node", ["ahead (s)", "n"]], rows);
  if (Math.abs(worst[0][1]) <= c.max_skew / 2) {
    return section("clocks", "Clocks were right", `The largest error of a wall clock was ${time(Math.abs(worst[0][1]))}. The maximum skew is ${time(c.max_skew)}.`, tabled);
  }
  const named = new Map(worst.slice(0, 4).map(([node], i) => [node, `s${i + 1}`]));
  const bound = (at) => ({ name: "", color: "bad", dash: "4 4", width: 1, points: [[c.at[0], at], [c.at.at(-1), at]] });
  section("clocks", "How wrong clocks were",
    `How far each node's wall clock was ahead of true time. The maximum skew is ${time(c.max_skew)}. The four worst clocks have names.`,
    lines({
      label: "Wall clocks ahead of true time", height: 220,
      x: { from: c.at[0], to: c.at.at(-1), format: (v) => `${digits(v)} s` },
      y: { from: -most, to: most, format: time },
      series: [...c.nodes.filter((n) => !named.has(n.node)), ...c.nodes.filter((n) => named.has(n.node))].map((n) => ({
        name: named.has(n.node) ? n.node : "", color: named.get(n.node) ?? "edge", width: named.has(n.node) ? 1.8 : 0.8, points: c.at.map((at, i) => [at, n.errors[i]]),
      })).concat(most > c.max_skew ? [bound(c.max_skew), bound(-c.max_skew)] : []),
    }),
    tabled);
}
