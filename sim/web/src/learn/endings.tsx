// What follows the runs of a lesson, in the page and on slides: the cost of its fix, and commands to try.

import { Copy, Problem } from "../controls";
import { CrossReference } from "../course/navigation";
import type { Outline } from "../course/outline";
import type { Lesson, Recording } from "../engine";
import { useLoad } from "../hooks";
import { amount } from "./parts";
import { record, type Recorded } from "./run";

export const CostText = ({ outline, cost }: { outline: Outline; cost: NonNullable<Lesson["cost"]> }) => (
  <>
    {cost.text} {cost.see && <CrossReference outline={outline} {...cost.see} />}
  </>
);

export const Trial = ({ text, commands }: NonNullable<Lesson["try"]>) => (
  <>
    <p>{text}</p>
    <Copy label="Commands to try" text={commands.join("\n")} />
  </>
);

/** Compares the cost of this run with that of the same run without the fix. */
export function Drawback({ run }: { run: Recorded }) {
  const { id } = run.lesson.cost!;
  const { value: without, error } = useLoad(
    (signal) => record(run.lesson, { ...run.request, setting: undefined }, signal),
    [run.request],
  );
  if (error) return <Problem text={error} />;
  const costOf = (r?: Recording) => r?.costs.find((p) => p.id === id);
  const costs = { before: costOf(without), now: costOf(run.recording)! };
  const most = Math.max(costs.before?.value ?? 0, costs.now.value) || 1;
  return (
    <figure aria-busy={without ? undefined : true}>
      <figcaption class="eyebrow">{costs.now.label}</figcaption>
      <ul class="lanes cost">
        {Object.entries(costs).map(([when, cost]) => (
          <li key={when}>
            <span>{when}</span>
            <span class="lane">
              <i style={{ width: `${(100 * (cost?.value ?? 0)) / most}%` }} />
            </span>
            <b>{cost ? amount(cost) : "…"}</b>
          </li>
        ))}
      </ul>
    </figure>
  );
}
