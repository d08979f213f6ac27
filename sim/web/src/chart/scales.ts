/** The tolerance for rounding errors, without which a tick at the very end of an axis could be lost. */
const epsilon = 1e-9;

/** Converts a value to a position in pixels. */
export interface Scale {
  (value: number): number;
  invert(position: number): number;
  /** Returns about n round values to label an axis with. */
  ticks(n: number): number[];
}

/** Maps the values from `from` to `to` linearly onto the positions from `start` to `end`. */
export function linear(from: number, to: number, start: number, end: number): Scale {
  const scale = (v: number) => start + ((v - from) / (to - from || 1)) * (end - start);
  scale.invert = (p: number) => from + ((p - start) / (end - start)) * (to - from);
  scale.ticks = (n: number) => {
    const power = 10 ** Math.floor(Math.log10((to - from) / n || 1));
    const step = power * ([1, 2, 5].find((k) => (to - from) / (k * power) <= n) ?? 10);
    const ticks = [];
    for (let i = Math.ceil(from / step - epsilon); i * step <= to + step * epsilon; i++) ticks.push(i * step);
    return ticks;
  };
  return scale;
}

/** Is like linear, but on a log scale that spans at least one decade. Values below `from` are clamped to `start`. */
export function logarithmic(from: number, to: number, start: number, end: number): Scale {
  const a = Math.log(from);
  const b = Math.log(Math.max(to, from * 10));
  const scale = (v: number) => start + ((Math.log(Math.max(v, from)) - a) / (b - a)) * (end - start);
  scale.invert = (p: number) => Math.exp(a + ((p - start) / (end - start)) * (b - a));
  scale.ticks = (n: number) => {
    const decades = (b - a) / Math.LN10;
    const every = Math.max(1, Math.ceil(decades / n));
    const ticks = [];
    for (let e = Math.floor(a / Math.LN10); e <= b / Math.LN10 + epsilon; e += every) {
      for (const k of 2 * decades < n ? [1, 2, 5] : [1]) ticks.push(k * 10 ** e);
    }
    return ticks.filter((v) => Math.log(v) >= a - epsilon && Math.log(v) <= b + epsilon);
  };
  return scale;
}
