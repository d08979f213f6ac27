// The panel that looks inside the nodes of a run: a table with a column for each node, and a group of rows for each of its parts.

import { useEffect, useMemo, useState } from "preact/hooks";
import { duration } from "../format";
import type { Recorded } from "../learn/run";
import { beforeStart } from "../learn/scene";
import { Value } from "../map/WorldMap";
import { partsOf, type Cell, type Part } from "./parts";
import { stateAt } from "./state";
import "./inside.css";

/** The number of nodes that fit side by side on a phone. */
const maxColumns = 3;

/** Returns whether the panel is open, the button that opens and closes it, and the node that the learner has clicked last. */
export function useInside() {
  const [open, setOpen] = useState(false);
  const [node, select] = useState<number>();
  return {
    open,
    node,
    select,
    button: (
      <button class="small look" aria-pressed={open} onClick={() => setOpen(!open)}>
        Look inside
      </button>
    ),
  };
}

interface Props {
  run: Recorded;
  time: number;
  colours: string[];
  /** A node that must be among the columns, because the learner has clicked it. */
  node?: number;
}

/** During playback the panel is redrawn once in this many ms, because nobody can read digits that change in every frame. */
const redrawEvery = 100;

export function Inside(props: Props) {
  const { run, time, node } = props;
  const moment = run.playing ? Math.floor(performance.now() / redrawEvery) : time;
  return useMemo(() => <Panel {...props} />, [run.recording, run.playing, run.started, moment, node]);
}

/** Returns the nodes that the columns show at first. They are in different regions, if there are enough of those. */
function initialColumns({ regions, nodes }: Recorded["lesson"]): number[] {
  const firstOfEachRegion = regions.map((_, region) => nodes.findIndex((n) => n.region === region));
  const byPreference = [...new Set([...firstOfEachRegion, ...nodes.keys()])];
  return byPreference.slice(0, maxColumns).sort((a, b) => a - b);
}

/** Returns columns that show node. If it is missing, it becomes the first column and the last one is dropped. */
function withNode(columns: number[], node?: number): number[] {
  if (node === undefined || columns.includes(node)) return columns;
  return [node, ...columns.slice(0, -1)];
}

/** Returns the start of the step that the cursor has reached most recently, which is the end of the step before it. */
function startOfLastStep(stepEnds: number[], time: number): number {
  const lastStep = stepEnds.findLastIndex((end) => end <= time);
  return stepEnds[lastStep - 1] ?? beforeStart;
}

function Panel({ run, time, colours, node }: Props) {
  const { lesson, recording, pace } = run;

  // The parts that the lesson is about come first, and start open.
  const isFeatured = (part: Part) => part.mechanisms.some((m) => lesson.show?.includes(m));
  const parts = useMemo(() => {
    const all = partsOf(lesson, recording);
    return [...all.filter(isFeatured), ...all.filter((part) => !isFeatured(part))];
  }, [recording]);
  const startsOpen = (part: Part) => (parts.some(isFeatured) ? isFeatured(part) : part.openByDefault === true);
  const [toggled, setToggled] = useState<Record<string, boolean>>({});
  const isOpen = (part: Part) => toggled[part.title] ?? startsOpen(part);

  const [columns, setColumns] = useState(() => initialColumns(lesson));
  useEffect(() => setColumns((current) => withNode(current, node)), [node]);

  const since = run.started ? startOfLastStep(pace.steps, time) : time;
  const before = useMemo(
    () => columns.map((n) => stateAt(recording.nodeStates[n], since)),
    [recording, columns, since],
  );
  const states = columns.map((n) => stateAt(recording.nodeStates[n], time));
  const sparseFrom = Math.min(...columns.map((n) => recording.nodeStates[n].sparse ?? Infinity));

  function heading(n: number, column: number) {
    if (lesson.nodes.length <= maxColumns) return lesson.nodes[n].name;
    return (
      <select
        aria-label={`Node in column ${column + 1}`}
        value={n}
        onChange={(e) => setColumns(columns.with(column, Number(e.currentTarget.value)))}
      >
        {lesson.nodes.map(({ name }, i) => (
          <option value={i}>{name}</option>
        ))}
      </select>
    );
  }
  const head = useMemo(
    () => (
      <thead>
        <tr>
          <td />
          {columns.map((n, i) => (
            <th scope="col">{heading(n, i)}</th>
          ))}
        </tr>
      </thead>
    ),
    [columns],
  );

  return (
    <section class="inside" aria-label="Inside the nodes">
      <p class="note spread">
        The scene starts at time 0. <mark>Changed by the last step</mark>
      </p>
      {time >= sparseFrom && (
        <p class="note">
          From {duration(sparseFrom)} on, this large run records the hybrid clock and the staleness only four times a
          second.
        </p>
      )}
      <table>
        {head}
        {parts.map((part) => (
          <tbody key={part.title}>
            <tr class="part">
              <th colSpan={columns.length + 1} scope="rowgroup">
                <button
                  aria-expanded={isOpen(part)}
                  onClick={() => setToggled({ ...toggled, [part.title]: !isOpen(part) })}
                >
                  {part.title}
                </button>
              </th>
            </tr>
            {isOpen(part) &&
              part.rows.map((row) => (
                <tr>
                  <th scope="row">{row.label}</th>
                  {states.map((state, i) => (
                    <Datum
                      cell={row.cell(state, time)}
                      was={row.running ? undefined : row.cell(before[i], since)}
                      colours={colours}
                    />
                  ))}
                </tr>
              ))}
            {isOpen(part) && (
              <tr>
                <td colSpan={columns.length + 1} class="note">
                  {part.about}
                </td>
              </tr>
            )}
          </tbody>
        ))}
      </table>
    </section>
  );
}

function Datum({ cell, was, colours }: { cell: Cell; was?: Cell; colours: string[] }) {
  const changed = was && (was.text !== cell.text || was.write !== cell.write || was.note !== cell.note);
  const content = (
    <>
      {cell.write === undefined ? cell.text : <Value text={cell.text} colour={colours[cell.write]} />}{" "}
      {cell.note && <small>{cell.note}</small>}
    </>
  );
  return (
    <td class={cell.empty ? "nothing" : ""}>
      {changed ? <mark title={`Before: ${was.text} ${was.note ?? ""}`.trim()}>{content}</mark> : <span>{content}</span>}
    </td>
  );
}
