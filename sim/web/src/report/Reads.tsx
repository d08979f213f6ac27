// How fresh the reads of a run were, and how stale the others.

import { Card } from "../controls";
import { count, plural } from "../format";
import { fractionAxis, LineChart, type Series, sinceAcknowledgement, timeAxis } from "../chart/charts";
import { confidenceBand } from "./statistics";
import { Bar, DataTable, HeatMap, Table } from "./tables";
import type { FreshnessPoint, Run } from "./types";
import { digits, percent, time } from "../chart/units";

/** Plots the fraction of fresh reads, with its confidence band. */
function FreshnessChart({ points }: { points: FreshnessPoint[] }) {
  const series: Series[] = [
    {
      name: "measured",
      color: "s1",
      points: points.map((p) => [p.after, p.fit, `${percent(p.fit)}; ${p.fresh} of ${p.reads} at this point`]),
      band: confidenceBand(points),
    },
  ];
  const last = Math.max(1, ...points.map((p) => p.after));
  return (
    <LineChart
      label="Fraction of reads that saw the latest write, by the time since it was acknowledged"
      x={sinceAcknowledgement(last)}
      y={{ ...fractionAxis, label: "Reads that saw the write" }}
      series={series}
    />
  );
}

const levels = [
  { name: "90 %", key: "p90" },
  { name: "99 %", key: "p99" },
  { name: "99.9 %", key: "p999" },
] as const;

export function Freshness({ run }: { run: Run }) {
  const stale = run.metrics?.find((m) => m.name === "stale_reads");
  if (!run.freshness?.overall.points || !stale?.of) return null;
  if (!stale.value)
    return (
      <Card
        id="freshness"
        title="Every read was fresh"
        about={`None of the ${count(stale.of)} reads missed a write that was acknowledged before the read began.`}
      />
    );
  const { overall, pairs } = run.freshness;
  const points = run.freshness.overall.points;
  const reached = levels
    .filter(({ key }) => overall[key] !== null)
    .map(({ name, key }) => `${name} ${overall[key] ? `after ${time(overall[key])}` : "immediately"}`);
  // The heat map shows the highest level, up to 99 %, for which most pairs of regions have enough reads.
  const level = levels
    .slice(0, 2)
    .findLast(({ key }) => pairs.filter((p) => p[key] !== null).length > pairs.length / 2);
  return (
    <Card
      id="freshness"
      title="How fresh reads are"
      about={
        `${percent(stale.value)} of ${count(stale.of)} reads missed a write that was acknowledged before they ` +
        "began. The chart shows the fraction of fresh reads by the time since the write. " +
        "The curve is the best fit that never decreases, with its 95 % confidence band."
      }
    >
      <div class="pair">
        <FreshnessChart points={points} />
        {level && (
          <HeatMap
            title={`Time until ${level.name} of reads see a write`}
            corner="written ↓ read →"
            pairs={pairs}
            value={(p) => p[level.key]}
            format={time}
          />
        )}
      </div>
      <p class="note">
        {reached.length
          ? `Reads that see the latest write: ${reached.join(", ")}.`
          : points.at(-1)!.fit < 0.9
            ? "The fraction of fresh reads never reaches 90 %."
            : "There are too few reads to tell when 90 % of them see the latest write."}
      </p>
      <DataTable
        title="Show the curve as a table"
        rows={points}
        columns={[
          ["after (s)", (p) => p.after],
          ["reads", (p) => p.reads],
          ["fresh", (p) => p.fresh],
          ["measured", (p) => p.fit, digits],
        ]}
      />
      <DataTable
        title="Show by region"
        rows={[{ ...overall, from: "all", to: "" }, ...pairs]}
        columns={[
          ["written in", (c) => c.from],
          ["read in", (c) => c.to],
          ["reads", (c) => c.reads, count],
          ["90 % (s)", (c) => c.p90, time],
          ["99 % (s)", (c) => c.p99, time],
          ["99.9 % (s)", (c) => c.p999, time],
        ]}
      />
    </Card>
  );
}

/** Describes the numbers of writes from `from` up to, but not including, `next`. A `next` of 0 means that there is no limit. */
function describeRange(from: number, next: number): string {
  if (next === from + 1) return plural(from, "write");
  return next ? `${count(from)} to ${count(next - 1)}` : `${count(from)} or more`;
}

export function Staleness({ run: { staleness: s } }: { run: Run }) {
  if (!s?.ages.length) return null;
  const ages = s.ages.map((age, i) => ({ age, reads: s.older[i] }));
  const oldest = ages.at(-1)!;
  // s.missed is cumulative, so each bar is the difference between two neighbors.
  const bars = s.missed
    .filter(([, reads]) => reads)
    .map(([from, reads], i) => {
      const [next, more] = s.missed[i + 1] ?? [0, 0];
      return { reads: reads - more, writes: describeRange(from, next) };
    });
  const longest = Math.max(...bars.map((b) => b.reads));
  return (
    <Card
      id="staleness"
      title="How stale the other reads were"
      about={
        "A stale read returns a version that an acknowledged write has already replaced. " +
        "The charts show how long ago it was replaced, and how many such writes the read missed."
      }
    >
      <div class="pair">
        <LineChart
          label="Fraction of reads that are staler than a given time"
          height={230}
          steps
          x={timeAxis(Math.max(oldest.age, 1e-2), "replaced at least this long ago", "or more")}
          y={{
            ...fractionAxis,
            log: true,
            from: 10 ** Math.floor(Math.log10(oldest.reads / s.reads)),
            label: "Fraction of all reads, log scale",
          }}
          series={[
            {
              color: "s1",
              points: ages.map((a) => [a.age, a.reads / s.reads, `${percent(a.reads / s.reads)} of reads`]),
            },
          ]}
        />
        <div class="bars">
          <h3>Writes that a stale read missed</h3>
          <Table
            rows={bars}
            columns={[
              ["missed", (b) => b.writes],
              ["", (b) => b.reads / longest, (f) => <Bar fraction={f} />],
              ["reads", (b) => b.reads / s.reads, percent],
            ]}
          />
        </div>
      </div>
      <DataTable
        rows={ages}
        columns={[
          ["staler than (s)", (a) => a.age, digits],
          ["reads", (a) => a.reads],
          ["of", () => s.reads],
        ]}
      />
      <DataTable
        title="Show the bars as a table"
        rows={bars}
        columns={[
          ["missed", (b) => b.writes],
          ["reads", (b) => b.reads],
          ["of", () => s.reads],
        ]}
      />
    </Card>
  );
}
