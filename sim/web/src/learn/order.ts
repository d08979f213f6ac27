// The order of the runs in a lesson.

import type { Lesson, Request } from "../engine";

export type Part = "opening" | "predict" | "fix" | "check";

/** Returns the parts of a lesson with what selects their runs. Each later setting of a slider counts as a fix. */
export const partsOf = ({ opening, settings, check }: Lesson): { part: Part; run: Partial<Request> }[] => [
  ...(opening ? [{ part: "opening" as const, run: { setting: opening.id, check: false } }] : []),
  ...settings.map(({ id }, i) => ({
    part: i === 0 ? ("predict" as const) : ("fix" as const),
    run: { setting: id, check: false },
  })),
  ...(check ? [{ part: "check" as const, run: { setting: undefined, check: true } }] : []),
];
