import { useMemo } from "preact/hooks";
import { Card, Copy } from "../controls";
import { Diagram } from "../diagram/Diagram";
import type { Figure } from "../diagram/figure";
import type { Legend } from "../diagram/shapes";
import { fractionAxis, LineChart } from "../chart/charts";
import { DataTable } from "./tables";
import type { Failure, FailureDiagram, Period, Report } from "./types";
import { digits } from "../chart/units";

const leastRise = 0.2;

/** Plots the chance of the failure over time, unless it barely rises. */
function Chances({ chances }: { chances: NonNullable<Failure["chances"]> }) {
  const first = chances[0];
  const last = chances.at(-1)!;
  if (last.failed / last.runs - first.failed / first.runs <= leastRise) return null;
  return (
    <>
      <LineChart
        label="Fraction of runs that fail, by the time from which their random delays are redrawn"
        height={170}
        x={{
          from: first.from,
          to: last.from,
          format: (v) => `${digits(v)} s`,
          label: "random delays are redrawn from this time on",
        }}
        y={{ ...fractionAxis, label: "Runs that fail" }}
        series={[
          { color: "bad", points: chances.map((c) => [c.from, c.failed / c.runs, `${c.failed} of ${c.runs} fail`]) },
        ]}
      />
      <DataTable
        rows={chances}
        columns={[
          ["delays redrawn from (s)", (c) => c.from],
          ["runs", (c) => c.runs],
          ["failed", (c) => c.failed],
        ]}
      />
    </>
  );
}

const legend: Legend = {
  bar: "has the write",
  call: "request, response",
  write: "message with the write",
  lost: "lost",
  band: "fault",
};
const colour = "var(--s3)";

const ms = (seconds: number) => 1000 * seconds;

const sentence = (n: FailureDiagram["notes"][number]) => `${n.at.toFixed(3)} s: ${n.client ?? ""} ${n.text}`;

/** The clients go above the nodes. The operations and the other notes on a lane are numbered as in the list below the diagram. */
function figureOf({ nodes, messages = [], holds = [], faults = [], notes }: FailureDiagram): Figure {
  const clients = [...new Set(notes.flatMap((n) => n.client ?? []))];
  const lane = (node: number) => clients.length + node;
  const period = (p: Period) => ({
    lane: lane(p.node),
    from: ms(p.from ?? -Infinity),
    to: ms(p.until ?? Infinity),
    label: p.label,
  });
  return {
    lanes: [...clients.map((name) => ({ name, client: true })), ...nodes.map((name) => ({ name }))],
    arrows: messages.map((m) => ({
      from: lane(m.from),
      to: lane(m.to),
      sent: ms(m.sent),
      arrives: ms(m.arrives),
      lost: m.lost,
      weight: m.chunk ? "news" : "write",
      colour,
      title:
        `${nodes[m.from]} sends ${m.chunk ? "a chunk" : "the write"} to ${nodes[m.to]} at ${m.sent.toFixed(3)} s. ` +
        `It ${m.lost ? "is lost" : `arrives at ${m.arrives.toFixed(3)} s`}.`,
    })),
    calls: notes.flatMap((n, i) =>
      n.node < 0
        ? []
        : {
            client: n.client ? clients.indexOf(n.client) : undefined,
            server: lane(n.node),
            invoked: ms(n.at),
            returned: ms(n.at),
            request: n.kind ? `${i + 1}. ${n.text}` : `${i + 1}.`,
            write: n.kind === "wrote",
            bad: n.kind === "wrong",
            colour,
            title: sentence(n),
          },
    ),
    bars: holds.map((p) => ({ ...period(p), colour })),
    bands: faults.map(period),
    // Without a flight to set the scale, breaks would stretch the delay of a disk over the whole axis.
    patience: messages.some((m) => m.arrives > m.sent) ? undefined : Infinity,
  };
}

function Story({ diagram }: { diagram: FailureDiagram }) {
  const figure = useMemo(() => figureOf(diagram), [diagram]);
  return (
    <>
      <Diagram figure={figure} title="The failure" legend={legend} />
      <ol class="notes">
        {diagram.notes.map((n) => (
          <li class={n.kind === "wrong" ? "odd" : ""}>{sentence(n)}</li>
        ))}
      </ol>
    </>
  );
}

/** Explains a failure by means of its smallest reproduction. */
export function Explanation({ failure: f, properties }: { failure: Failure; properties: Report["properties"] }) {
  return (
    <Card id="failure" title={f.expected ? `How “${properties[f.violates]}” is violated` : "The failure"}>
      <p>{f.sentence}</p>
      <p class="note">Smallest reproduction found: {f.size}.</p>
      {f.diagram && <Story diagram={f.diagram} />}
      {f.turning_point && (
        <>
          <h3>When did it become unavoidable?</h3>
          <p>{f.turning_point}</p>
        </>
      )}
      {f.chances && <Chances chances={f.chances} />}
      {/* The command names a file beside the report, which a server does not keep. */}
      {location.protocol === "file:" && <Copy label="Command that replays the failure" text={f.replay} />}
    </Card>
  );
}
