// Turns a stored value into the fields of a form, and the user's changes back into a write.

import { excerptOf, isBinary, maxShown } from "../excerpt";
import type { Put, Stored } from "../values";

/** The shortest TTL that a write may have, in seconds. */
export const minTTL = 60;

export interface Fields {
  key: string;
  /** Is undefined if editing the value as text would damage it. */
  value?: string;
  metadata: string;
  /** In seconds, or "" for a key that does not expire. */
  ttl: string;
}

/** The fields that the user has changed. A write keeps the others exactly as they are stored. */
export interface Edits extends Partial<Fields> {
  /** That of the write which the user has begun to change. */
  version?: string;
  /** The content of a file, which replaces the value. */
  upload?: Uint8Array<ArrayBuffer>;
}

const textOf = (stored?: Stored) => (stored ? excerptOf(stored.bytes).begins : "");

/** Says why editing a value as text would damage it, if it would. */
export function whyNotText(bytes: Uint8Array<ArrayBuffer>): string | undefined {
  const excerpt = excerptOf(bytes);
  if (isBinary(excerpt)) return "Binary data cannot be edited here.";
  if (bytes.length > maxShown) return `A text of more than ${maxShown >> 10} KiB cannot be edited here.`;
  // A textarea has only \n, so it can edit a text whose line breaks are all \n or all \r\n.
  const isMixed = excerpt.begins.includes("\r") && /[\r\n]/.test(excerpt.begins.replaceAll("\r\n", ""));
  return isMixed ? "A text with mixed line breaks cannot be edited here." : undefined;
}

/** `now` is a Unix time in seconds. */
export function fieldsOf(key: string, stored: Stored | undefined, now: number): Fields {
  return {
    key,
    value: !stored || !whyNotText(stored.bytes) ? textOf(stored).replaceAll("\r\n", "\n") : undefined,
    metadata: stored?.metadata ?? "",
    ttl: stored?.expiration ? String(Math.max(0, Math.ceil(stored.expiration - now))) : "",
  };
}

function expiryOf(stored: Stored | undefined, ttl: string | undefined, now: number): Put["expiry"] {
  // The API would take "86,400" for 86 seconds.
  if (ttl && !/^\s*\d*\s*$/.test(ttl))
    throw new Error(`the TTL is “${ttl}”, but must be a number of seconds, in digits only.`);
  if (ttl?.trim()) return { expiration_ttl: ttl.trim() };
  if (ttl !== undefined || !stored?.expiration) return undefined;
  const slack = 5; // seconds, for the request and for the difference of the clocks
  return stored.expiration - now > minTTL + slack
    ? { expiration: String(stored.expiration) }
    : { expiration_ttl: String(minTTL) };
}

export function putOf(stored: Stored | undefined, edits: Edits, now: number): Put {
  const lineBreak = textOf(stored).includes("\r\n") ? "\r\n" : "\n";
  const text = edits.value?.replaceAll("\n", lineBreak);
  const typed = text === undefined ? undefined : new TextEncoder().encode(text);
  return {
    value: edits.upload ?? typed ?? stored?.bytes ?? new Uint8Array(),
    metadata: (edits.metadata ?? stored?.metadata)?.trim(),
    expiry: expiryOf(stored, edits.ttl, now),
  };
}

/**
 * Returns what a write has stored. An expiration that follows from a TTL is by the browser's clock.
 */
export function storedBy({ value, metadata = "", expiry }: Put, now: number): Stored {
  const expiration =
    expiry && ("expiration" in expiry ? Number(expiry.expiration) : now + Number(expiry.expiration_ttl));
  return { bytes: value, metadata, expiration };
}
