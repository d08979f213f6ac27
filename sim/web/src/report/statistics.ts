import type { FreshnessPoint } from "./types";

export const sum = <T>(items: T[], value: (item: T) => number) => items.reduce((total, item) => total + value(item), 0);

/** Returns Wilson's 95 % confidence interval for each point. Points on the same step of the fitted curve are pooled. */
export function confidenceBand(points: FreshnessPoint[]): [after: number, low: number, high: number][] {
  const z = 1.96;
  return points.map(({ after, fit }) => {
    const step = points.filter((p) => p.fit === fit);
    const n = sum(step, (p) => p.reads);
    const fresh = sum(step, (p) => p.fresh);
    const middle = (fresh + (z * z) / 2) / (n + z * z);
    const spread = (z / (n + z * z)) * Math.sqrt((fresh * (n - fresh)) / n + (z * z) / 4);
    // The interval is widened to include the fit, because rounding can leave its upper limit just below 1.
    return [after, Math.min(fit, middle - spread), Math.max(fit, middle + spread)];
  });
}
