/** Formats a whole number with thousands separators. */
export const count = (n: number) => Math.round(n).toLocaleString("en-US");

export const plural = (n: number, one: string) => `${count(n)} ${one}${n === 1 ? "" : "s"}`;

/** Formats a duration given in milliseconds. */
export function duration(ms: number): string {
  // Each limit is the value that would be rounded up to 10 ms, 1 s and 100 s.
  if (ms < 9.95) return `${Number(ms.toFixed(1))}\u00a0ms`;
  if (ms < 999.5) return `${ms.toFixed(0)}\u00a0ms`;
  return `${Number((ms / 1000).toFixed(ms < 99_995 ? 2 : 1))}\u00a0s`;
}

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Joins names, as in "a, b and c". */
export const list = (names: string[]) => new Intl.ListFormat("en-GB").format(names);
