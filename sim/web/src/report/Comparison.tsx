import { Card } from "../controls";
import { nameOf, variantName } from "./assertions";
import { Legend } from "./charts";
import { FreshnessChart } from "./Reads";
import { sum } from "./statistics";
import { type Column, DataTable, Table } from "./tables";
import type { Run } from "./types";
import { digits, percent, units } from "./units";

/** A metric with its value for each variant. The value is null if the variant did not measure it. */
interface Row {
  name: string;
  format: (value: number) => string;
  values: (number | null)[];
}

function rowsOf(variants: Run[][]): Row[] {
  const runs = variants.flat();
  const violated = new Set(runs.flatMap((r) => r.properties.filter((p) => p.violations).map((p) => p.name)));
  const violationRates = [...violated].map((name) => ({
    name: `“${nameOf(name)}” violated`,
    format: percent,
    values: variants.map((seeds) => {
      const all = seeds.flatMap((r) => r.properties.filter((p) => p.name === name));
      return all.length ? sum(all, (p) => p.violations) / sum(all, (p) => p.checked) : null;
    }),
  }));
  const metrics = new Map(runs.flatMap((r) => r.metrics ?? []).map((m) => [m.name, m]));
  const means = [...metrics.values()].map(({ name, description = name, unit }) => ({
    name: description,
    format: units[unit],
    values: variants.map((seeds) => {
      const all = seeds.flatMap((r) => r.metrics?.filter((m) => m.name === name) ?? []);
      return all.length ? sum(all, (m) => m.value) / all.length : null;
    }),
  }));
  return [...violationRates, ...means];
}

function differs(row: Row) {
  const values = row.values.map((v) => v ?? 0);
  return Math.max(...values) > 1.25 * Math.min(...values);
}

const colors = 6;

/** Compares the variants of a scenario. Metrics that barely differ go into a collapsed table. */
export function Comparison({ runs }: { runs: Run[] }) {
  const variants = [...Map.groupBy(runs, variantName)].map(([name, seeds], i) => ({ name, seeds, letter: String.fromCharCode(65 + i), color: `s${Math.min(i + 1, colors)}` }));
  if (variants.length < 2) return null;
  const rows = rowsOf(variants.map((v) => v.seeds));
  const different = rows.filter(differs), similar = rows.filter((row) => !differs(row));
  const lettered = variants.length > 2;
  const columns: Column<Row>[] = [
    ["", (row) => row.name],
    ...variants.map((v, i): Column<Row> => [lettered ? v.letter : v.name, (row) => row.values[i], (value, row) => row.format(value)]),
  ];
  const curves = variants.slice(0, colors).flatMap((v) => {
    const points = v.seeds.find((r) => r.freshness)?.freshness!.overall.points;
    return points ? [{ name: v.letter, variant: v.name, color: v.color, points }] : [];
  });
  // If nearly all reads are fresh in every variant, the curves would lie on top of each other.
  const plotted = curves.length > 1 && curves.some((c) => c.points.some((p) => p.fit < 0.95));
  return (
    <Card id="variants" title="Differences between variants" about={different.length ? "Means over all seeds, for the metrics that differ by at least 25 %." : "No metric differs by 25 % or more."}>
      {(lettered || plotted) && <Legend entries={variants.map((v) => [`${v.letter}: ${v.name}`, v.color])} />}
      {different.length > 0 && <Table rows={different} columns={columns} />}
      {similar.length > 0 && <DataTable title={`${similar.length} metrics with small differences`} rows={similar} columns={columns} />}
      {plotted && (
        <>
          <h3>Probability that a read sees the latest write</h3>
          <FreshnessChart curves={curves} />
          <DataTable
            rows={curves.flatMap((c) => c.points.map((p) => ({ ...p, variant: c.variant })))}
            columns={[["variant", (p) => p.variant], ["after (s)", (p) => p.after], ["reads", (p) => p.reads], ["fresh", (p) => p.fresh], ["fraction", (p) => p.fresh / p.reads, digits]]}
          />
        </>
      )}
    </Card>
  );
}
