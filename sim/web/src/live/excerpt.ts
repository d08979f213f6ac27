// Chooses the few characters that stand for a value.

import { plural } from "../format";
import { brief, type Excerpt } from "./api";

/** The most bytes of a value that the page shows as text. */
export const maxShown = 64 << 10;

/** As much as the page knows of a value. */
export interface Known extends Excerpt {
  /** The bytes that the page has, of which `begins` is the text. */
  raw?: Uint8Array<ArrayBuffer>;
  /** The number of bytes of the value before those. */
  offset?: number;
}

/** Describes a value of a length of `bytes`, of which the page has those from `offset` on. */
export function excerptOf(raw: Uint8Array<ArrayBuffer>, bytes = raw.length, offset = 0): Known {
  // With `stream`, a character that the limit splits is left out.
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return { bytes, begins: decoder.decode(raw.subarray(0, maxShown), { stream: raw.length > maxShown }), raw, offset };
}

/** Leaves out what the page knows of a value before `offset`. */
function from(value: Known, offset: number): Known {
  const skipped = offset - (value.offset ?? 0);
  return value.raw && skipped > 0 ? excerptOf(value.raw.subarray(skipped), value.bytes, offset) : value;
}

export const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

export const isBinary = ({ begins }: Excerpt) => /[\ufffd\p{Cc}]/u.test(begins.replace(/[\t\r\n]/g, ""));

export const knownBytes = ({ begins }: Excerpt) => new TextEncoder().encode(begins).length;

/** The spaces with which an experiment fills a value up to its size. */
const padding = / {16}$/;

/** The number of characters of a value that the narrowest label shows. */
const narrowest = 7;

/** The number of bytes of a binary value that a label shows. */
const labelledBytes = 3;

/** Returns in how many first elements two lists agree. */
function sharedLength<T>(ours: ArrayLike<T>, theirs: ArrayLike<T>): number {
  let n = 0;
  while (n < ours.length && ours[n] === theirs[n]) n++;
  return n;
}

/**
 * Names a binary value by its size, or by the bytes in which it differs from another one of that
 * size.
 */
function binaryLabel({ bytes, raw, offset = 0 }: Known, others: Known[]): string {
  const rival = others.find((other) => other.bytes === bytes && isBinary(other))?.raw;
  const start = raw && rival ? sharedLength(raw, rival) : Infinity;
  if (!raw || start >= raw.length) return `(binary, ${plural(bytes, "byte")})`;
  const end = start + labelledBytes;
  return `(binary: ${offset + start > 0 ? "…" : ""}${hex(raw.subarray(start, end))}${offset + end < bytes ? "…" : ""})`;
}

/**
 * Returns the index of the first character of a label, which is 0 unless one of the others begins
 * alike.
 */
function labelStart(characters: string[], others: string[][]): number {
  const starts = others.map((theirs) => {
    const shared = sharedLength(characters, theirs);
    // If both end soon after their difference, there is room for more of what precedes it, and for
    // the ellipsis.
    const filling = Math.max(characters.length, theirs.length) - (narrowest - 1);
    return shared < narrowest ? 0 : Math.min(shared - 1, filling);
  });
  return Math.max(0, ...starts);
}

/** Describes a value. If others begin alike, the text begins just before the place where it differs from them. */
export function label(known: Known, beside: Known[] = []): string {
  const offset = Math.max(...[known, ...beside].map((v) => v.offset ?? 0));
  const [value, ...others] = [known, ...beside].map((v) => from(v, offset));
  const { bytes, begins } = value;
  if (bytes === 0) return "(empty)";
  if (isBinary(value)) return binaryLabel(value, others);
  if (begins.trim() === "") return `(${plural(bytes, "byte")})`;
  const isPadded = padding.test(begins);
  const characters = [...(isPadded ? begins.trimEnd() : begins)];
  // A node keeps less of a value than a read returns, so a text that merely continues another may be the same value.
  const isSame = (other: Excerpt) =>
    other.bytes === bytes && (other.begins.startsWith(begins) || begins.startsWith(other.begins));
  const start = labelStart(
    characters,
    others.filter((other) => !isSame(other)).map((other) => [...other.begins]),
  );
  const part = `${offset + start > 0 ? "…" : ""}${characters.slice(start).join("")}`;
  return brief(isPadded || offset + knownBytes(value) >= bytes ? part : `${part}…`);
}
