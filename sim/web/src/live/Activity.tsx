// The charts of the last minutes, and the event log.

import { LineChart, LineLegend, type Axis, type Series } from "../chart/charts";
import { time } from "../chart/units";
import { Card } from "../controls";
import { has } from "../features";
import { count } from "../format";
import { clamp } from "../map/layout";
import { nodesOf, type Cluster } from "./cluster";
import { figuresOf, maxEvents, span, type Figures, type History } from "./history";

/** A y axis reaches at least its `to`, so that the noise of a quiet cluster does not fill a chart. */
const charts: { figure: keyof Figures; title: string; about: string; y: Axis }[] = [
  {
    figure: "behind",
    title: "Missing writes",
    about: has("cluster") ? "in each region" : "that this node knows of",
    y: { from: 0, to: 4, format: (writes) => count(Math.abs(writes)) }, // the first tick is −0
  },
  { figure: "staleness", title: "Staleness", about: "at most, without a profile", y: { from: 0, to: 1, format: time } },
];

/** Labels a time on the x axis, which is in seconds and negative in the past. */
function ago(seconds: number): string {
  const age = Math.round(-seconds);
  return age > 0 ? `−${age} s` : "now";
}

/** The x axis grows with the history, from this many seconds up to `span`. */
const shortestSpan = span / 4;
/** A y axis reaches this factor above its highest value. */
const headroom = 1.1;

/** The regions on one side of a partition have the same figures, so solid lines would hide each other. */
const dashes = ["none", "6 7", "0 5", "10 5 0 5", "2 10"];

const regionColours = 12; // --s1 to --s6 in chart.css, and the others in live.css

export function Activity({ cluster, history: { samples } }: { cluster: Cluster; history: History }) {
  const end = samples.at(-1)!.at;
  const times = samples.map((s) => (s.at - end) / 1000); // in seconds, and 0 for the latest sample
  const x: Axis = { from: -clamp(-times[0], shortestSpan, span), to: 0, format: ago };
  const regions = cluster.regions.map((name, i) => {
    const nodes = nodesOf(cluster, name).map((n) => n.name);
    return {
      name,
      color: `s${1 + (i % regionColours)}`,
      dashes: dashes[i % dashes.length],
      figures: samples.map((s) => figuresOf(s, nodes)),
    };
  });
  return (
    <section class="card activity" aria-label="Recent activity">
      <div class="trends">
        {charts.map(({ figure, title, about, y }) => {
          const series = regions.map((r): Series => ({
            name: r.name,
            color: r.color,
            dashes: r.dashes,
            points: r.figures.map((f, i) => [times[i], f[figure]]),
          }));
          const values = series.flatMap((s) => s.points.map(([, value]) => value ?? 0));
          const to = Math.max(y.to, headroom * Math.max(0, ...values));
          return (
            <div key={figure}>
              <h2>
                {title} <small>{about}</small>
              </h2>
              <LineChart label={title} height={116} x={x} y={{ ...y, to }} series={series} unlabelled />
            </div>
          );
        })}
      </div>
      <LineLegend lines={regions} />
    </section>
  );
}

export function EventLog({ history: { events } }: { history: History }) {
  return (
    <Card title="Events" class="events">
      {events.length === 0 && <p class="note">Partitions, crashes and other faults are listed here as they happen.</p>}
      {events.length > 0 && (
        <ol class="lines" tabIndex={0} aria-label="Event log">
          {events.toReversed().map((e) => (
            <li key={e.id}>
              <time>{e.at.toLocaleTimeString("en-GB")}</time>
              <span class={e.bad ? "bad" : ""}>
                {e.text} {e.late && <small>This happened while the page was not watching.</small>}
              </span>
            </li>
          ))}
        </ol>
      )}
      {events.length === maxEvents && <p class="note">These are the latest {maxEvents}.</p>}
    </Card>
  );
}
