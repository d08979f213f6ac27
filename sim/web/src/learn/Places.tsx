// The places of a run in a row, with their values, faults and people. The row stands above the picture of a topic, which
// shows a mechanism but not who does what.

import { Value } from "../map/WorldMap";
import type { PictureProps } from "../picture/props";
import { hasSeveralKeys, latestOperations, maxDetailed, nodesOf, troublesOf } from "./scene";
import { Person } from "./SceneMap";

export function Places({ run: { lesson, recording }, time, colours, keys }: PictureProps & { keys: string[] }) {
  const shownKeys = lesson.nodes.length <= maxDetailed ? keys : [];
  const latest = latestOperations(lesson, recording, time);

  function value(node: number, key: string) {
    const held = recording.values.findLast((v) => v.node === node && v.key === key && v.at <= time);
    const vector = lesson.topic === "causality" && recording.stamps?.findLast((s) => s.node === node && s.at <= time);
    return (
      <>
        <Value text={held?.value || "nothing"} colour={held?.value ? colours[held.write] : undefined} />
        {vector && key === recording.operations[recording.graph!.versions[0].write].key && (
          <b>has seen {vector.text}</b>
        )}
      </>
    );
  }
  function place(name: string, nodes: number[]) {
    const people = latest.filter((o) => nodes.includes(o.from));
    const isActing = people.some((o) => o.invoked <= time && time <= o.returned);
    return (
      <li class={isActing ? "acting" : ""}>
        <p>
          <b>{name}</b> <small class="bad">{troublesOf(lesson, recording, nodes, time).join(", ")}</small>
        </p>
        {shownKeys.map((key) => (
          <div class="copies">
            <small>{key}</small>
            {nodes.map((node) => value(node, key))}
          </div>
        ))}
        {people.map((o) => (
          <Person name={lesson.people[o.person]} operation={o} time={time} withKey={hasSeveralKeys(recording)} />
        ))}
      </li>
    );
  }
  return <ul class="places">{lesson.regions.map(({ id, name }) => place(name, nodesOf(lesson, id)))}</ul>;
}
