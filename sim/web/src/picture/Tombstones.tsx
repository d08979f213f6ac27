// Tombstones: what each replica stores for a deleted key over time, and the two conditions for collecting the tombstone.

import type { Entry } from "../engine";
import { Value } from "../map/WorldMap";
import { partitionColour, partitionsOf } from "./partitions";
import type { PictureProps } from "./props";
import { Curve, Key, Mark, Plot, rectangle } from "./Plot";

/** The number of characters that fit into a row of the plot on a phone. */
const rowLength = 34;

export function Tombstones({ run, time, colours }: PictureProps) {
  const { lesson, recording } = run;
  const { deletion } = recording;
  if (!deletion) return null;

  const { key, invoked } = recording.operations[deletion.write];
  const histories = recording.nodeStates.map(({ entries }) =>
    entries.filter((e) => e.key === key).filter((e, i, all) => e.write !== all[i - 1]?.write),
  );
  const values = [...new Set(histories.flat().flatMap((e) => (e.write < 0 || e.tombstone ? [] : e.write)))];
  const isCollected = (node: number, e: Entry) =>
    e.write < 0 && recording.values.some((v) => v.node === node && v.key === key && v.collected);
  const nameOf = (e: Entry) => (e.tombstone ? "tombstone" : recording.operations[e.write].value);
  const partitions = partitionsOf(recording);
  // Each node has a row of height 1 around its index, with the first node at the top.
  const bottom = lesson.nodes.length - 0.5;
  const top = -0.5;
  const rows: [number, number] = [bottom, top];

  function stored(node: number) {
    const e = histories[node].findLast((e) => e.at <= time);
    if (!e || e.write < 0) return <Value text={e && isCollected(node, e) ? "collected" : "no entry"} />;
    return <Value text={nameOf(e)} colour={colours[e.write]} />;
  }
  function period(node: number, e: Entry, until: number) {
    const area = rectangle([e.at, until], [node - 0.36, node + 0.36]);
    const from = Math.max(0, e.at);
    const to = Math.min(until, time);
    const shown = (to - from) / recording.duration;
    if (e.write >= 0)
      return (
        <>
          <Curve shape="area" colour={colours[e.write]} points={area} />
          {shown * rowLength > nameOf(e).length + 1 && (
            <Mark point={[(from + to) / 2, node]}>
              <text class="inverse" text-anchor="middle" y=".35em">
                {nameOf(e)}
              </text>
            </Mark>
          )}
        </>
      );
    return (
      isCollected(node, e) && (
        <Mark point={[e.at, node]}>
          <path d="M5 -5l10 10m0 -10l-10 10" stroke="var(--ink)" stroke-width="2" />
        </Mark>
      )
    );
  }
  const conditions = [
    { at: deletion.everywhere, text: "it has reached every node" },
    { at: deletion.oldEnough, text: `it is ${deletion.minAge} old` },
  ];

  return (
    <div class="mechanism">
      <div class="state">
        <p class="heading">Stored now</p>
        <dl>
          {lesson.nodes.map(({ name }, node) => (
            <>
              <dt>{name}</dt>
              <dd>{stored(node)}</dd>
            </>
          ))}
        </dl>
        <div class={time < invoked ? "conditions unknown" : "conditions"}>
          <p class="heading">The tombstone stays until</p>
          {conditions.map(({ at, text }, i) => (
            <p>
              <span>
                <b>{i + 1}</b> {text}
              </span>
              <b class={at <= time ? "good" : "bad"}>{at <= time ? "✓ yes" : "✗ no"}</b>
            </p>
          ))}
        </div>
      </div>
      <Plot
        run={run}
        time={time}
        title={`What each replica stores for the key “${key}”`}
        times={[0, recording.duration]}
        values={[bottom, top - 0.12 * lesson.nodes.length]}
        ticks={lesson.nodes.map(({ name }, node) => [node, name])}
        legend={
          <>
            {values.map((write) => (
              <Key shape="area" colour={colours[write]}>
                “{recording.operations[write].value}”
              </Key>
            ))}
            <Key shape="area" colour={colours[deletion.write]}>
              tombstone (“deleted”)
            </Key>
            <Key shape="cross" colour="var(--ink)">
              collected
            </Key>
            {partitions.length > 0 && (
              <Key shape="area" colour={partitionColour}>
                partition
              </Key>
            )}
          </>
        }
      >
        {partitions.map((span) => (
          <Curve shape="area" colour={partitionColour} points={rectangle(span, rows)} />
        ))}
        {conditions.map(({ at }, i) => (
          <>
            <Curve shape="dashed" colour="var(--ink)" points={rows.map((row) => [at, row])} />
            <Mark point={[at, top]}>
              <circle cy="-.7em" r=".7em" fill="var(--card)" stroke="var(--ink)" />
              <text class="strong" y="-.35em" text-anchor="middle">
                {i + 1}
              </text>
            </Mark>
          </>
        ))}
        {histories.map((all, node) => all.map((e, i) => period(node, e, all[i + 1]?.at ?? recording.duration)))}
      </Plot>
    </div>
  );
}
