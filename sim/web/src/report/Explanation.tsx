import { Card, Copy, Scroll } from "../controls";
import { fractionAxis, LineChart } from "../chart/charts";
import { DataTable } from "./tables";
import type { Failure, Report } from "./types";
import { digits } from "../chart/units";

/** Plots the chance of the failure over time, unless it barely rises. */
function Chances({ chances }: { chances: NonNullable<Failure["chances"]> }) {
  const first = chances[0], last = chances.at(-1)!;
  if (last.failed / last.runs - first.failed / first.runs <= 0.2) return null;
  return (
    <>
      <LineChart
        label="Fraction of runs that fail, by the time from which their random delays are redrawn"
        height={170}
        x={{ from: first.from, to: last.from, format: (v) => `${digits(v)} s`, label: "random delays are redrawn from this time on" }}
        y={{ ...fractionAxis, label: "Runs that fail" }}
        series={[{ color: "bad", points: chances.map((c) => [c.from, c.failed / c.runs, `${c.failed} of ${c.runs} fail`]) }]}
      />
      <DataTable rows={chances} columns={[["delays redrawn from (s)", (c) => c.from], ["runs", (c) => c.runs], ["failed", (c) => c.failed]]} />
    </>
  );
}

/** Explains a failure by means of its smallest reproduction. */
export function Explanation({ failure: f, properties }: { failure: Failure; properties: Report["properties"] }) {
  return (
    <Card id="failure" title={f.expected ? `How “${properties[f.violates]}” is violated` : "The failure"}>
      <p>{f.sentence}</p>
      <p class="note">Smallest reproduction found: {f.size}.</p>
      {/* An SVG inside an img element can neither run scripts nor load files. */}
      {f.diagram && <Scroll><img class="diagram" src={`data:image/svg+xml,${encodeURIComponent(f.diagram)}`} alt={f.sentence} /></Scroll>}
      {f.notes && <ol class="notes">{f.notes.map((note) => <li>{note}</li>)}</ol>}
      {f.turning_point && <><h3>When did it become unavoidable?</h3><p>{f.turning_point}</p></>}
      {f.chances && <Chances chances={f.chances} />}
      <Copy label="Command that replays the failure" text={f.replay} />
    </Card>
  );
}
