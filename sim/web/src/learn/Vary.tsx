// The middle part of a lesson that has a slider: the learner tries the settings and compares their costs.

import { useId, useMemo } from "preact/hooks";
import { Problem } from "../controls";
import type { Lesson, Cost, Recording, Table } from "../engine";
import { useLoad } from "../hooks";
import { amount } from "./parts";
import { record, type Run } from "./run";
import "./mechanisms.css";

/** Selects a setting by its index. `move` follows a drag, and `set` is called at its end, because each setting costs a run. */
export function Slider({
  lesson: { slider, settings },
  at,
  move,
  set,
}: { lesson: Lesson; at: number } & Record<"move" | "set", (at: number) => void>) {
  const id = useId();
  return (
    <div class="slider">
      <p>
        <label for={id}>{slider}</label> <b aria-hidden="true">{settings[at].label}</b>
      </p>
      <input
        id={id}
        type="range"
        max={settings.length - 1}
        value={at}
        aria-valuetext={settings[at].label}
        onInput={(e) => move(e.currentTarget.valueAsNumber)}
        onChange={(e) => set(e.currentTarget.valueAsNumber)}
      />
      <div class="stops" aria-hidden="true">
        {settings.map(() => (
          <i />
        ))}
      </div>
    </div>
  );
}

/** A topic measures several things. Without one, only the lesson's cost is of interest. */
function costsOf(lesson: Lesson, { costs, operations }: Recording): Cost[] {
  const traded = operations.some((o) => o.quorum) ? ["write", "read"] : []; // quorums trade one for the other
  return costs.filter((p) => lesson.topic || p.id === lesson.cost?.id || traded.includes(p.id));
}

/** Returns the costs of the settings that have run so far, by the id of the setting. */
export function useTried({ lesson, request, recording }: Run): Map<string, Cost[]> {
  const tried = useMemo(() => new Map<string, Cost[]>(), [request.seed]);
  if (recording && !request.check && !request.actions?.length) {
    tried.set(request.setting ?? lesson.settings[0].id, costsOf(lesson, recording));
  }
  return tried;
}

/** Has a row for each setting that was tried, and marks the current one. */
export function Comparison({
  lesson,
  tried,
  current,
}: {
  lesson: Lesson;
  tried: Map<string, Cost[]>;
  current: string;
}) {
  const columns = tried.get(current) ?? [];
  if (columns.length === 0) return null;
  return (
    <table class="facts tried" aria-label="The settings that you have tried">
      <thead>
        <tr>
          <td />
          {columns.map((p) => (
            <th scope="col">{p.label}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {lesson.settings
          .filter((s) => tried.has(s.id))
          .map((s) => (
            <tr key={s.id} aria-current={s.id === current}>
              <th scope="row">{s.label}</th>
              {tried.get(s.id)!.map((p) => (
                <td>{amount(p)}</td>
              ))}
            </tr>
          ))}
      </tbody>
    </table>
  );
}

/** Compares all settings, and runs those that a link has skipped. */
export function FullComparison({ run: { lesson, request }, tried }: { run: Run; tried: Map<string, Cost[]> }) {
  async function runOthers(signal: AbortSignal) {
    const all = new Map(tried);
    for (const { id } of lesson.settings) {
      if (!all.has(id)) all.set(id, costsOf(lesson, await record(lesson, { ...request, setting: id }, signal)));
    }
    return all;
  }
  const { value: known = tried, error } = useLoad(runOthers, [request]);
  return (
    <>
      <Comparison lesson={lesson} tried={known} current={request.setting!} />
      {!error && lesson.settings.some((s) => !known.has(s.id)) && (
        <p class="note" aria-busy>
          Running the other settings …
        </p>
      )}
      <Problem text={error} />
    </>
  );
}

/** Lists the costs of one setting. */
export const Costs = ({ costs }: { costs: Cost[] }) => (
  <table class="facts tried">
    <tbody>
      {costs.map((cost) => (
        <tr>
          <th scope="row">{cost.label}</th>
          <td>{amount(cost)}</td>
        </tr>
      ))}
    </tbody>
  </table>
);

/** Shows the figures behind a result. A what-if column is set apart, because it did not happen. */
export function Figures({ table }: { table?: Table }) {
  if (!table) return null;
  const row = ([heading, ...cells]: string[]) => (
    <tr>
      <th scope="row">{heading}</th>
      {cells.map((c) => (
        <td>{c.replace(/ (?=ms|\+)/g, "\u00a0")}</td>
      ))}
    </tr>
  );
  return (
    <div>
      <table class={table.whatIf ? "facts what-if" : "facts"}>
        <caption>{table.title}</caption>
        <thead>
          <tr>
            {table.columns.map((c) => (
              <th scope="col">{c}</th>
            ))}
          </tr>
        </thead>
        <tbody>{table.rows.map(row)}</tbody>
        <tfoot>{row(table.result)}</tfoot>
      </table>
      {table.whatIf && <p class="note">The what-if is only a calculation. {table.whatIf}</p>}
    </div>
  );
}
