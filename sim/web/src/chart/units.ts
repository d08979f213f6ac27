// Formats the measurements of a report, which span many orders of magnitude.

/** Formats a number with three significant digits. */
export const digits = (x: number) => String(Number(x.toPrecision(3)));

/** Formats seconds in the most suitable unit, from microseconds to hours. */
export function time(seconds: number | null): string {
  if (seconds === null) return "–";
  const size = Math.abs(seconds);
  if (size === 0) return "0";
  // Each limit is the value that would be rounded up to 1 ms, 1 s, 2 min and 2 h.
  if (size < 0.9995e-3) return `${digits(seconds * 1e6)} µs`;
  if (size < 0.9995) return `${digits(seconds * 1e3)} ms`;
  if (size < 119.5) return `${digits(seconds)} s`;
  if (size < 7170) return `${digits(seconds / 60)} min`;
  return `${digits(seconds / 3600)} h`;
}

export function bytes(n: number): string {
  if (n < 1e3) return `${digits(n)} B`;
  if (n < 1e6) return `${digits(n / 1e3)} kB`;
  if (n < 1e9) return `${digits(n / 1e6)} MB`;
  return `${digits(n / 1e9)} GB`;
}

/** Formats a fraction with enough decimals to tell it apart from 0 % and 100 %. */
export function percent(fraction: number): string {
  if (fraction === 0 || fraction === 1) return `${100 * fraction} %`;
  const distance = Math.min(fraction, 1 - fraction);
  const decimals = Math.max(0, Math.min(4, Math.ceil(-Math.log10(distance)) - 1));
  return `${(100 * fraction).toFixed(decimals)} %`;
}
