// The sections on failed operations, propagation, latency, traffic and clocks.

import { Card } from "../controls";
import { count, plural } from "../format";
import {
  formatLatency,
  fractionAxis,
  LineChart,
  type Point,
  type Series,
  shortestTime,
  timeAxis,
} from "../chart/charts";
import { sum } from "./statistics";
import { Bar, type Column, DataTable, HeatMap, Table } from "./tables";
import type { Latency, Run } from "./types";
import { bytes, digits, time } from "../chart/units";

export function Refusals({ run: { refusals } }: { run: Run }) {
  if (!refusals) return null;
  const reasons = [...Map.groupBy(refusals, (r) => r.reason)]
    .map(([reason, all]) => ({ reason, count: sum(all, (r) => r.count) }))
    .sort((a, b) => b.count - a.count);
  return (
    <Card id="refusals" title="Why operations failed" about="The errors that clients received.">
      <Table
        rows={reasons}
        columns={[
          ["reason", (r) => r.reason],
          ["operations", (r) => r.count, count],
        ]}
      />
      <DataTable
        title="Show by operation and region"
        rows={refusals}
        columns={[
          ["operation", (r) => r.kind],
          ["region", (r) => r.region],
          ["reason", (r) => r.reason],
          ["operations", (r) => r.count],
        ]}
      />
    </Card>
  );
}

export function Propagation({ run: { propagation: s } }: { run: Run }) {
  if (!s) return null;
  const curves = [
    { name: "50 %", color: "s1", width: 2.4 },
    { name: "90 %", color: "s3", width: 2 },
    { name: "99 %", color: "s2", width: 1.6 },
    { name: "slowest", color: "s4", width: 1.4 },
  ];
  const series = curves.map((curve, i): Series => ({
    ...curve,
    points: s.points.map(([after, ...reached]) => [after, reached[i] / s.nodes]),
  }));
  const [longest] = s.points.at(-1)!;
  return (
    <Card
      id="propagation"
      title="How writes spread"
      about={
        `The fraction of the ${count(s.nodes)} nodes that have a write, or one that replaced it. ` +
        `The lines show 50, 90 and 99 % of the ${count(s.writes)} writes, and the slowest write.`
      }
    >
      <div class="pair">
        <LineChart
          label="Fraction of nodes that have a write, by the time since it was sent"
          steps
          x={timeAxis(Math.max(longest, 1e-2), "time since the write was sent", "after it was sent")}
          y={{
            ...fractionAxis,
            label: "Nodes that have the write",
            describe: (v) => `${Math.round(v * s.nodes)} of ${s.nodes} nodes`,
          }}
          series={series}
        />
        <HeatMap
          title="Time until a region has 99 % of writes"
          corner="from ↓ to →"
          pairs={s.pairs}
          value={(p) => p.p99}
          format={time}
        />
      </div>
      <DataTable
        rows={s.pairs}
        columns={[
          ["from", (p) => p.from],
          ["to", (p) => p.to],
          ["writes", (p) => p.cases, count],
          ["never arrived", (p) => p.missing, count],
          ["50 % (s)", (p) => p.p50, time],
          ["99 % (s)", (p) => p.p99, time],
          ["max (s)", (p) => p.max, time],
        ]}
      />
    </Card>
  );
}

/** The quantiles in Latency.times. They match latencyQuantiles in package sim/report. */
const quantiles = [0, 0.25, 0.5, 0.75, 0.9, 0.95, 0.98, 0.99, 0.995, 0.998, 0.999, 0.9995, 0.9998, 0.9999, 1];
const latencyColors = { put: "s1", delete: "s2", get: "s3", list: "s4" };

/**
 * Places quantile q at 1 / (1 - q), so that on a log scale each additional nine has the same width. The slowest of n
 * operations is at n.
 */
function percentileCurve(l: Latency): Point[] {
  const points = quantiles.map((q, i): Point => [1 / (1 - q), l.times[i]]);
  return [...points.filter(([at]) => at < l.count), [l.count, l.times.at(-1)!]];
}

/** Labels a position of percentileCurve. Each power of ten beyond 100 adds a decimal, as in 99.9 % for 1,000. */
function formatPercentile(position: number): string {
  const nines = Math.ceil(Math.log10(position) - 1e-9);
  return `${(100 - 100 / position).toFixed(Math.max(0, nines - 2))} %`;
}

export function Latencies({ run: { latencies } }: { run: Run }) {
  if (!latencies) return null;
  const overall = latencies.filter((l) => !l.region);
  const plotted = overall.filter((l) => l.times.at(-1));
  const instant = overall.filter((l) => !l.times.at(-1)).map((l) => l.kind);
  const column = (q: number): Column<Latency> => [
    `${q === 1 ? "max" : `${digits(100 * q)} %`} (s)`,
    (l) => l.times[quantiles.indexOf(q)],
    time,
  ];
  return (
    <Card
      id="latency"
      title="How long operations took"
      about={
        "The time from when a request was scheduled until its response. Requests that failed are the slowest, " +
        "and appear at the timeout of 2 s." +
        `${instant.length ? ` Every ${instant.join(" and every ")} was served immediately, from memory.` : ""}`
      }
    >
      {plotted.length > 0 && (
        <LineChart
          label="Latency by percentile"
          x={{
            log: true,
            from: 1,
            to: Math.max(100, ...plotted.map((l) => l.count)),
            label: "percentile",
            format: formatPercentile,
          }}
          y={{
            log: true,
            from: shortestTime,
            to: 1.2 * Math.max(1e-3, ...plotted.flatMap((l) => l.times)),
            format: formatLatency,
            label: "Latency, log scale",
          }}
          series={plotted.map((l) => ({ name: l.kind, color: latencyColors[l.kind], points: percentileCurve(l) }))}
        />
      )}
      <DataTable
        rows={latencies}
        columns={[
          ["operation", (l) => l.kind],
          ["region", (l) => l.region ?? "all"],
          ["requests", (l) => l.count, count],
          ["failed", (l) => l.failed, count],
          ...[0.5, 0.9, 0.99, 0.999, 1].map(column),
        ]}
      />
    </Card>
  );
}

export function Traffic({ run: { traffic: t } }: { run: Run }) {
  if (!t) return null;
  const writes = Math.max(t.writes, 1);
  const largest = Math.max(...t.by_class.map((f) => f.bytes));
  const flows = [
    ...t.by_class.map((f) => ({ ...f, from: "", to: "" })),
    ...t.by_regions.map((f) => ({ ...f, class: "" })),
  ];
  return (
    <Card
      id="traffic"
      title="Traffic between nodes"
      about={`All traffic after the warmup, including that of idle periods, divided by ${plural(t.writes, "write")}.`}
    >
      <div class="pair">
        <div class="bars">
          <Table
            rows={t.by_class}
            columns={[
              ["purpose", (f) => f.class],
              ["messages per write", (f) => f.messages / writes, digits],
              ["bytes per write", (f) => f.bytes / writes, bytes],
              ["", (f) => f.bytes / largest, (f) => <Bar fraction={f} />],
            ]}
          />
        </div>
        <HeatMap title="By region" corner="from ↓ to →" pairs={t.by_regions} value={(f) => f.bytes} format={bytes} />
      </div>
      <DataTable
        rows={flows}
        columns={[
          ["purpose", (f) => f.class],
          ["from", (f) => f.from],
          ["to", (f) => f.to],
          ["messages", (f) => f.messages, count],
          ["bytes", (f) => f.bytes, bytes],
        ]}
      />
    </Card>
  );
}

const labeledClocks = 4;

export function Clocks({ run: { clocks } }: { run: Run }) {
  if (!clocks?.at) return null;
  const { at, nodes, max_skew: maxSkew } = clocks;
  const ranked = nodes
    .map((n) => ({ ...n, worst: Math.max(...n.errors.map(Math.abs)) }))
    .sort((a, b) => b.worst - a.worst);
  const [{ worst }] = ranked;
  const samples = at.flatMap((t, i) => nodes.map((n) => ({ at: t, node: n.node, error: n.errors[i] })));
  const table = (
    <DataTable
      rows={samples}
      columns={[
        ["at (s)", (s) => s.at, digits],
        ["node", (s) => s.node],
        ["ahead (s)", (s) => s.error],
      ]}
    />
  );
  if (worst <= maxSkew / 2) {
    return (
      <Card
        id="clocks"
        title="Clocks were accurate"
        about={`The largest error of any wall clock was ${time(worst)}. The maximum skew is ${time(maxSkew)}.`}
      >
        {table}
      </Card>
    );
  }
  const extent = 1.15 * Math.max(worst, 1e-3);
  const errors = ranked.map((n, rank): Series => ({
    ...(rank < labeledClocks ? { name: n.node, color: `s${rank + 1}`, width: 1.8 } : { color: "edge", width: 0.8 }),
    points: at.map((t, i) => [t, n.errors[i]]),
  }));
  const limits = [maxSkew, -maxSkew].map((limit): Series => ({
    color: "bad",
    dashed: true,
    width: 1,
    points: [
      [at[0], limit],
      [at.at(-1)!, limit],
    ],
  }));
  return (
    <Card
      id="clocks"
      title="Clock errors"
      about={
        `How far each node's wall clock was ahead of true time. The maximum skew is ${time(maxSkew)}. ` +
        "The four worst clocks are labeled."
      }
    >
      <LineChart
        label="Errors of the wall clocks over time"
        height={220}
        x={{ from: at[0], to: at.at(-1)!, format: (v) => `${digits(v)} s`, label: "time since the workload started" }}
        y={{ from: -extent, to: extent, format: time, label: "Clock ahead of true time" }}
        series={[...errors.reverse(), ...(extent > maxSkew ? limits : [])]}
      />
      {table}
    </Card>
  );
}
