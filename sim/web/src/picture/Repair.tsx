// Anti-entropy: the version vectors of two nodes, the gap in one of them, and the messages that close it.

import type { PictureProps } from "./props";
import { tense } from "./Plot";

/** A row has room for this many writes of one origin. */
const maxBoxes = 5;

export function Repair(props: PictureProps) {
  const { run, time, colours } = props;
  const { repair } = run.recording;
  if (!repair) return null;

  // The other node is the one that reveals the gap. It sends the second message to the node that has the gap, if there is one.
  const other = repair.steps
    .filter((s) => s.message.to === repair.node)
    .slice(0, 2)
    .at(-1)!.message.from;
  return (
    <div class="repair">
      <Replica {...props} node={other} />
      <ol class="exchange">
        {repair.steps.map(({ message: m, text }) => {
          const back = m.from === repair.node;
          const peer = back ? m.to : m.from;
          return (
            <li class={tense(run, time, m.sent)}>
              <span>{text}</span>
              <small>{run.lesson.nodes[peer].name}</small>
              <i class={m.lost ? "dropped" : back ? "back" : "forth"} style={{ color: colours[m.writes[0]] }} />
            </li>
          );
        })}
      </ol>
      <Replica {...props} node={repair.node} />
    </div>
  );
}

/** Has a row for each origin, with a box for each of its writes, and the number that the node keeps for that origin. */
function Replica({ run: { lesson, recording }, time, colours, node }: PictureProps & { node: number }) {
  const repair = recording.repair!;
  const { vector, entries } = recording.nodeStates[node];
  const seqOf = (origin: number) => vector.findLast((d) => d.node === origin && d.at <= time)?.seq ?? 0;

  function row(name: string, origin: number) {
    const has = (write: number) =>
      repair.numbers[write] <= seqOf(origin) || entries.some((e) => e.write === write && e.at <= time);
    const isGap = (write: number) =>
      node === repair.node && write === repair.write && repair.steps[0].message.sent <= time && !has(write);
    const writes = recording.operations
      .flatMap((o, i) => (o.node === origin && o.invoked <= time && repair.numbers[i] > 0 ? i : []))
      .filter((write) => has(write) || isGap(write));
    // A row shows the latest writes, or starts at the gap if that is earlier.
    const gaps = writes.flatMap((write, i) => (isGap(write) ? i : []));
    const first = Math.max(0, Math.min(writes.length - maxBoxes, ...gaps));
    return (
      <tr>
        <th scope="row">{name}</th>
        <td>
          {writes.slice(first, first + maxBoxes).map((write) =>
            isGap(write) ? (
              <span class="numbered gap">gap</span>
            ) : (
              <span class="numbered" style={{ background: colours[write] }}>
                #{repair.numbers[write]}
              </span>
            ),
          )}
        </td>
        <td class={writes.some(isGap) ? "bad" : ""}>{seqOf(origin)}</td>
      </tr>
    );
  }

  return (
    <table class="version-vector">
      <caption>
        {lesson.nodes[node].name}’s version vector <b>[{lesson.nodes.map((_, origin) => seqOf(origin)).join(",")}]</b>
      </caption>
      <thead>
        <tr>
          <th scope="col">Origin</th>
          <th scope="col">Writes here</th>
          <th scope="col">Up to</th>
        </tr>
      </thead>
      <tbody>{lesson.nodes.map(({ name }, origin) => row(name, origin))}</tbody>
    </table>
  );
}
