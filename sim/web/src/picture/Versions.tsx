// The pictures of the topics `causality` and `siblings`: the writes to one key, ordered by happens-before.

import type { Version } from "../engine";
import type { PictureProps } from "./props";
import "./conflicts.css";

/** The number of versions that fit. The graph omits earlier ones. */
const maxVersions = 6;
/** The share of its column that a card leaves free on either side, for the arrows. */
const margin = 0.11;
/** A card has room for at least this many letters, each of this width. */
const minLetters = 7;
const emsPerLetter = 0.74;

export function Causality(props: PictureProps) {
  if (!props.run.recording.graph) return null;
  return (
    <div class="conflict">
      <Graph {...props} />
      <Comparison {...props} />
    </div>
  );
}

export function Siblings(props: PictureProps) {
  const { graph, decisive } = props.run.recording;
  if (!graph?.siblings) return null;
  const { versions, siblings, winner, merged } = graph;
  const values = (chosen: number[]) => chosen.map((i) => <Written {...props} write={versions[i].write} />);
  const dropped = siblings.filter((i) => i !== winner);
  const result = props.time < decisive.at ? "pending" : "";
  return (
    <div class="conflict">
      <Graph {...props} />
      <div class="resolutions">
        <div>
          <h2>Last writer wins, as it ran</h2>
          <dl class={result}>
            <dt>Keeps</dt>
            <dd>{values([winner])}</dd>
            <dt>Loses</dt>
            <dd>{dropped.length > 0 ? <s>{values(dropped)}</s> : "nothing"}</dd>
          </dl>
        </div>
        <div class="imagined">
          <h2>What if: siblings (only calculated)</h2>
          <dl class={result}>
            <dt>Keeps</dt>
            <dd>{values(siblings)}</dd>
            <dt>Union</dt>
            <dd>
              <b>{merged || "nothing"}</b>
            </dd>
          </dl>
        </div>
      </div>
    </div>
  );
}

/** The value of a write, in the colour of that write. */
export function Written({ run, colours, write }: PictureProps & { write: number }) {
  return (
    <span class="written" style={{ background: colours[write] }}>
      {run.recording.operations[write].value || "deleted"}
    </span>
  );
}

/** Gives each version a column to the right of all that it has seen, so that those in one column are concurrent. */
function columnsOf(versions: Version[], first: number): number[][] {
  const columns: number[][] = [];
  for (let i = first; i < versions.length; i++) {
    const depth = 1 + columns.findLastIndex((column) => column.some((j) => versions[i].seen.includes(j)));
    (columns[depth] ??= []).push(i);
  }
  return columns;
}

function Graph(props: PictureProps) {
  const { recording } = props.run;
  const { versions, writers } = recording.graph!;
  const first = Math.max(0, versions.length - maxVersions);
  const columns = columnsOf(versions, first);
  const isWritten = (i: number) => versions[i].at <= props.time;

  function pointOf(i: number, across: number) {
    const depth = columns.findIndex((column) => column.includes(i));
    return {
      x: `${(100 * (depth + across)) / columns.length}%`,
      y: `${(100 * (columns[depth].indexOf(i) + 0.5)) / columns[depth].length}%`,
    };
  }
  /** An arrow that follows from two others is left out. */
  function arrowsTo(i: number) {
    const { seen } = versions[i];
    const direct = seen.filter((j) => j >= first && !seen.some((k) => versions[k].seen.includes(j)));
    const to = pointOf(i, margin);
    return direct.map((j) => {
      const from = pointOf(j, 1 - margin);
      return <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} marker-end="url(#happens-before)" />;
    });
  }
  function card(i: number, row: number) {
    const { write, writer, vector } = versions[i];
    return (
      <div class={isWritten(i) ? "" : "pending"}>
        {row > 0 && <i>concurrent</i>}
        <p style={{ marginInline: `${100 * margin}%` }}>
          <Written {...props} write={write} />
          <span>
            <b>[{vector.join(",\u200b")}]</b> <small>{writers[writer]}</small>
          </span>
        </p>
      </div>
    );
  }

  // The graph takes more room for long words, and where that is not enough, a smaller font keeps them whole.
  const texts = versions.slice(first).flatMap((v) => [recording.operations[v.write].value, writers[v.writer]]);
  const letters = Math.max(minLetters, ...texts.flatMap((text) => text.split(" ")).map((word) => word.length));
  const ems = (columns.length * (emsPerLetter * letters + 1.4)) / (1 - 2 * margin);

  return (
    <div style={{ "--ems": ems }}>
      <h2>
        {first > 0 ? `The last ${maxVersions} writes` : "The writes"} <small>→ means “happens before”</small>
      </h2>
      <div class="versions">
        <svg aria-hidden="true">
          <marker
            id="happens-before"
            viewBox="0 0 8 8"
            refX="8"
            refY="4"
            markerWidth="5"
            markerHeight="5"
            orient="auto"
          >
            <path d="M0 0l8 4l-8 4z" />
          </marker>
          {columns.flat().filter(isWritten).map(arrowsTo)}
        </svg>
        {!isWritten(first) && <span class="note">Each write will appear here.</span>}
        {columns.map((column) => (
          <div>{column.map(card)}</div>
        ))}
      </div>
      <small>Vectors count the writes to this key by [{writers.join(", ")}].</small>
    </div>
  );
}

/** Compares the vectors of the last two writes, position by position. */
function Comparison(props: PictureProps) {
  const { recording } = props.run;
  const { versions, writers } = recording.graph!;
  const [a, b] = versions.slice(-2);
  const isWritten = (v: Version) => v.at <= props.time;
  const signOf = (n: number) => ["<", "=", ">"][1 + Math.sign(a.vector[n] - b.vector[n])];
  return (
    <div>
      <table class="comparison">
        <thead>
          <tr>
            <th scope="col">Writes seen from</th>
            <th scope="col">
              <Written {...props} write={a.write} />
            </th>
            <td />
            <th scope="col">
              <Written {...props} write={b.write} />
            </th>
          </tr>
        </thead>
        <tbody>
          {writers.map((name, n) => (
            <tr>
              <th scope="row">{name}</th>
              <td>{isWritten(a) ? a.vector[n] : "?"}</td>
              <td>
                <span class={isWritten(b) ? "" : "pending"}>{signOf(n)}</span>
              </td>
              <td>{isWritten(b) ? b.vector[n] : "?"}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class={isWritten(b) ? "relation" : "relation pending"}>
        {b.seen.includes(versions.length - 2)
          ? "Only < and =: happens before"
          : "Neither includes the other: concurrent"}
      </p>
    </div>
  );
}
