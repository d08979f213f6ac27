// The lines that the page offers for the faults and the metrics of a scenario.

import { useState } from "preact/hooks";
import { CopyButton, Problem } from "../controls";
import { useLoad } from "../hooks";
import { load, type Snippet, type Snippets } from "./catalogue";

/** Adds a line to a list of the scenario. */
type Add = (field: string, line: string) => void;

/** Returns the length of the run in "time: 5s" or "time: {run: 5s}", or "" if it finds none. */
const lengthOf = (text: string) => text.match(/^time: *(?:(?:.|\n )*?\brun: *)??(\d[\w.]*)/m)?.[1] ?? "";

export function SnippetList({ name, text, add }: { name: string; text: string; add: Add }) {
  const [isWanted, setWanted] = useState(false);
  const length = lengthOf(text);
  // The server tries each line on the scenario, which takes a moment for a large one.
  const { value, error } = useLoad(
    async () => (isWanted ? load<Snippets>(`snippets/${name}?run=${length}`) : undefined),
    [isWanted, length],
  );
  return (
    <details class="snippets" onToggle={() => setWanted(true)}>
      <summary>Add a fault or a metric</summary>
      <div>
        <Problem text={error} />
        {!value && !error && <p class="note">Finding the lines that fit this scenario…</p>}
        {value && (
          <>
            <Lines title="Faults" field="faults" snippets={value.faults} add={add} />
            <p class="note">
              <code>random(1)</code> is any one node. To choose, write the id of one of the scenario’s regions instead.
            </p>
            <Lines title="Metrics" field="assert" snippets={value.metrics} add={add} />
            <p class="note">
              In the repository, <code>docs/recipes.md</code> has recipes, and <code>docs/scenarios.md</code> leads to
              every field.
            </p>
          </>
        )}
      </div>
    </details>
  );
}

interface LinesProps {
  title: string;
  /** The list of the scenario to which the lines belong. */
  field: string;
  snippets: Snippet[];
  add: Add;
}

const Lines = ({ title, field, snippets, add }: LinesProps) => (
  <>
    <h2>
      {title}, for the list <code>{field}</code>
    </h2>
    <ul class="lines">
      {snippets.map(({ line, about }) => (
        <li key={line}>
          <p>
            {about} <code translate={false}>{line}</code>
          </p>
          <CopyButton text={line} />
          <button class="small" aria-label={`Add: ${about}`} onClick={(click) => click.detail > 1 || add(field, line)}>
            Add
          </button>
        </li>
      ))}
    </ul>
  </>
);
