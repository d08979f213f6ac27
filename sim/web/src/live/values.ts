// Reads and writes single values through the REST API of one node, as any client would.

import { failureOf, fromBase64, request, succeeded } from "./api";

/** The codes of the REST API for a key and for a namespace that does not exist. */
const notFound = [10009, 10013];

/** A value, with what the same write has stored beside it. */
export interface Stored {
  bytes: Uint8Array<ArrayBuffer>;
  /** JSON, or "". It stays text, because JavaScript would round large numbers. */
  metadata: string;
  /** A Unix time in seconds. */
  expiration?: number;
}

/** `namespace` is the path of a namespace at one node. */
function pathOf(namespace: string, key: string): string {
  // A browser would remove these from the path, and so ask for something else.
  if (key === "." || key === "..") throw new Error(`a key cannot be named “${key}”.`);
  return `${namespace}/values/${encodeURIComponent(key)}`;
}

/** Returns the value, unless the node has none. The error of a refused read has the code of the REST API as its cause. */
export async function readValue(namespace: string, key: string, bookmark?: string) {
  const response = await request(pathOf(namespace, key), {
    headers: { "Hearsay-Metadata": "true", ...(bookmark && { "Hearsay-Bookmark": bookmark }) },
  });
  const header = (name: string) => response.headers.get(name) ?? "";
  let stored: Stored | undefined;
  if (response.ok) {
    const bytes = new Uint8Array(await response.arrayBuffer());
    const metadata = new TextDecoder().decode(fromBase64(header("Hearsay-Metadata")));
    stored = {
      bytes,
      metadata: metadata === "null" ? "" : metadata,
      expiration: Number(header("Expiration")) || undefined,
    };
  } else {
    const { code, message } = await failureOf(response);
    if (!notFound.includes(code)) throw new Error(message, { cause: code });
  }
  return {
    stored,
    version: header("Hearsay-Version"),
    staleness: parseFloat(header("Hearsay-Staleness")),
    /** Whether the profile has returned an older write than the node has. */
    hidden: header("Hearsay-Hidden") !== "",
  };
}

export interface Put {
  value: Uint8Array<ArrayBuffer>;
  metadata?: string;
  expiry?: { expiration: string } | { expiration_ttl: string };
}

/** What the response to a write or a deletion says. */
export interface Receipt {
  version: string;
  bookmark?: string;
}

async function receiptOf(response: Promise<Response>): Promise<Receipt> {
  const { headers } = await succeeded(await response);
  return { version: headers.get("Hearsay-Version") ?? "", bookmark: headers.get("Hearsay-Bookmark") ?? undefined };
}

export function writeValue(namespace: string, key: string, { value, metadata, expiry }: Put) {
  const body = new FormData();
  body.set("value", new Blob([value])); // a form would change the line breaks of a string
  if (metadata) body.set("metadata", metadata);
  return receiptOf(request(`${pathOf(namespace, key)}?${new URLSearchParams(expiry)}`, { method: "PUT", body }));
}

export const deleteValue = (namespace: string, key: string) =>
  receiptOf(request(pathOf(namespace, key), { method: "DELETE" }));
