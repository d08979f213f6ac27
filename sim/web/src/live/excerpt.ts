// Chooses the few characters that stand for a value.

import { plural } from "../format";
import { brief, type Excerpt } from "./api";

/** The most bytes of a value that the page shows as text. */
export const maxShown = 64 << 10;

export function excerptOf(value: Uint8Array): Excerpt {
  // With `stream`, a character that the limit splits is left out.
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return {
    bytes: value.length,
    begins: decoder.decode(value.subarray(0, maxShown), { stream: value.length > maxShown }),
  };
}

export const isBinary = ({ begins }: Excerpt) => /[\ufffd\p{Cc}]/u.test(begins.replace(/[\t\r\n]/g, ""));

export const knownBytes = ({ begins }: Excerpt) => new TextEncoder().encode(begins).length;

/** The spaces with which an experiment fills a value up to its size. */
const padding = / {16}$/;

/** The number of characters of a value that the narrowest label shows. */
const narrowest = 7;

/** Returns in how many characters a text begins like the most similar of the others that differ from it. */
function sharedLength(characters: string[], others: string[]): number {
  const shared = others.map((other) => {
    const theirs = [...other];
    const differs = characters.findIndex((character, i) => character !== theirs[i]);
    return differs < 0 ? characters.length : differs;
  });
  return Math.max(0, ...shared);
}

/** Describes a value. If others begin alike, the text begins just before the place where it differs from them. */
export function label(value: Excerpt, others: Excerpt[] = []): string {
  const { bytes, begins } = value;
  if (bytes === 0) return "(empty)";
  if (isBinary(value)) return `(binary, ${plural(bytes, "byte")})`;
  if (begins.trim() === "") return `(${plural(bytes, "byte")})`;
  const isPadded = padding.test(begins);
  const characters = [...(isPadded ? begins.trimEnd() : begins)];
  // A node keeps less of a value than a read returns, so a text that merely continues another may be the same value.
  const isSame = (other: Excerpt) =>
    other.bytes === bytes && (other.begins.startsWith(begins) || begins.startsWith(other.begins));
  const shared = sharedLength(
    characters,
    others.filter((other) => !isSame(other)).map((other) => other.begins),
  );
  const part = shared < narrowest ? characters.join("") : `…${characters.slice(shared - 1).join("")}`;
  return brief(isPadded || knownBytes(value) >= bytes ? part : `${part}…`);
}
