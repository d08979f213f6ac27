// Gossip: how each node has got a write, and the curve of informed nodes.

import { effectColours } from "../diagram/shapes";
import type { Effect } from "../engine";
import { conditions, faultsAt } from "../learn/scene";
import type { PictureProps } from "./props";
import { Curve, Key, Mark, Plot, type Point } from "./Plot";

/** The time axis is at least two periods of this many ms long, so that most settings of a lesson share it. */
const period = 500;

export function Spreading({ run, time }: PictureProps) {
  const { lesson, recording } = run;
  const { spread } = recording;
  if (!spread) return null;

  const write = recording.operations[spread.write];
  const events = [
    { at: write.invoked, node: write.node, effect: "pushed" as Effect },
    ...spread.deliveries.map((d) => ({ ...d, node: recording.messages[d.message].to })),
  ].sort((a, b) => a.at - b.at);
  const having = (...effects: Effect[]) => events.filter((e) => effects.includes(e.effect));
  const countAt = (at: number, ...effects: Effect[]) => having(...effects).filter((e) => e.at <= at).length;

  const start = 100 * Math.floor(write.invoked / 100);
  const end = start + period * Math.max(2, Math.ceil((events.at(-1)!.at - start) / period));
  const stairs = (...effects: Effect[]): Point[] => [
    ...having(...effects).flatMap((e, i) => [i, i + 1].map((count): Point => [e.at, count])),
    [end, having(...effects).length],
  ];
  const all = lesson.nodes.length;

  function dot(node: number, number: number) {
    const past = events.filter((e) => e.node === node && e.at <= time);
    const effect = past.find((e) => e.effect !== "duplicate")?.effect;
    const fault = faultsAt(recording, time).find((f) => f.node === node && conditions[f.do]);
    return (
      <span class="peer" role="img" aria-label={`${lesson.nodes[node].name}: ${effect ?? "not informed"}`}>
        <b class={effect} style={{ background: effect && effectColours[effect] }}>
          {number}
        </b>
        <small>{fault ? conditions[fault.do] : node === write.node ? "writer" : ""}</small>
      </span>
    );
  }

  return (
    <div class="mechanism">
      <div class="state">
        <p class="heading">Who has the write?</p>
        <dl class="peers">
          {lesson.regions.map(({ name }, region) => (
            <>
              <dt>{name}</dt>
              <dd>{lesson.nodes.flatMap((n, i) => (n.region === region ? i : [])).map((n, i) => dot(n, i + 1))}</dd>
            </>
          ))}
        </dl>
      </div>
      <Plot
        run={run}
        time={time}
        title="Informed nodes over time"
        times={[start, end]}
        values={[0, all * 1.05]}
        ticks={[0, Math.floor(all / 2), all].map((n) => [n, n === all ? `all ${n}` : `${n}`])}
        legend={
          <>
            <Key shape="area" colour={effectColours.pushed}>
              <b>{countAt(time, "pushed")}</b> by push, with the writer
            </Key>
            <Key shape="area" colour={effectColours.fetched}>
              <b>{countAt(time, "fetched")}</b> by fetching
            </Key>
            <Key shape="cross" colour="var(--ink)">
              <b>{countAt(time, "duplicate")}</b> duplicates (wasted)
            </Key>
          </>
        }
      >
        <Curve shape="area" colour={effectColours.pushed} points={[...stairs("pushed"), [end, 0]]} />
        <Curve
          shape="area"
          colour={effectColours.fetched}
          points={[...stairs("pushed", "fetched"), ...stairs("pushed").reverse()]}
        />
        {having("duplicate").map((e) => (
          <Mark point={[e.at, countAt(e.at, "pushed", "fetched")]}>
            <path d="M-3 -9l6 6m0 -6l-6 6" stroke="var(--ink)" stroke-width="1.4" />
          </Mark>
        ))}
      </Plot>
    </div>
  );
}
