// Every file that the course loads comes through `download`. The files of the page itself depend on
// public/offline.js instead.

import { has } from "./features";

/** A download fails after this many ms without a byte, so a slow one may take as long as it needs. */
export const maxSilence = 15_000;

/** A file did not arrive intact, so another try may help. */
export class DownloadError extends Error {}

type Decode<T> = (body: Blob) => Promise<T>;

/** Returns the decoded file from the server, or else from the offline copy. */
export async function download<T>(url: string, decode: Decode<T>): Promise<T> {
  const decodeIntact = (body: Blob) =>
    decode(body).catch((cause) => {
      const advice = "Reload the page. If your network asks you to sign in, do that first.";
      throw new DownloadError(`${url} is incomplete or damaged. ${advice}`, { cause });
    });
  try {
    return await decodeIntact(await receive(url));
  } catch (error) {
    const copy = await offlineCopy(url);
    if (!copy) throw error;
    return decodeIntact(copy);
  }
}

export const downloadJSON = <T>(url: string) => download<T>(url, async (body) => JSON.parse(await body.text()));

async function receive(url: string): Promise<Blob> {
  const controller = new AbortController();
  let timer: number | undefined;
  function restartTimer() {
    clearTimeout(timer);
    timer = setTimeout(() => controller.abort(), maxSilence);
  }
  try {
    restartTimer();
    // A new version has the same file names.
    const response = await fetch(url, { cache: "no-cache", signal: controller.signal });
    if (!response.ok) throw new DownloadError(`${url} could not be loaded: status ${response.status}.`);
    const reader = response.body!.getReader();
    const chunks = [];
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      chunks.push(next.value);
      restartTimer();
    }
    return new Blob(chunks);
  } catch (cause) {
    if (cause instanceof DownloadError) throw cause;
    throw new DownloadError(`${url} could not be loaded. Check your connection.`, { cause });
  } finally {
    clearTimeout(timer);
  }
}

async function offlineCopy(url: string): Promise<Blob | undefined> {
  try {
    return has("offline") ? await (await caches.match(url))?.blob() : undefined;
  } catch {
    return undefined; // a browser offers no caches over plain HTTP, and may deny them in a frame
  }
}
