import type { Call, Result } from "./reactor";
import type { Lesson } from "./types";
import type { Job } from "./worker";

export type * from "./types";
export type { Call };

async function download(url: string | URL): Promise<Response> {
  // A new version has the same file names.
  const response = await fetch(url, { cache: "no-cache" }).catch((cause) => {
    throw new Error(`${url} could not be loaded. Check your connection.`, { cause });
  });
  if (!response.ok) throw new Error(`${url} could not be loaded: status ${response.status}.`);
  return response;
}

export async function loadLessons(url: string | URL): Promise<Lesson[]> {
  return (await download(url)).json();
}

/**
 * Returns the content of a .gz file. The page unpacks it, because many servers would send the engine uncompressed. Some
 * declare the file as an encoding, in which case the browser has unpacked it already.
 */
async function unpack(response: Response): Promise<ArrayBuffer> {
  const body = await response.arrayBuffer();
  const [first, second] = new Uint8Array(body);
  const isGzip = first === 0x1f && second === 0x8b; // RFC 1952, section 2.3.1
  if (!isGzip) return body;
  return new Response(new Blob([body]).stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}

async function compile(url: string | URL): Promise<WebAssembly.Module> {
  if (typeof WebAssembly === "undefined") {
    throw new Error(
      "The simulator needs WebAssembly, which this browser lacks or has turned off, as Safari does in Lockdown Mode. " +
        "Allow it for this site, or use another browser.",
    );
  }
  const response = await download(url);
  try {
    return await WebAssembly.compile(await unpack(response));
  } catch (cause) {
    throw new Error(`${url} is incomplete or damaged. Reload the page.`, { cause });
  }
}

/** How many ms an aborted run may continue before its worker is replaced. Most runs end sooner than a new worker would be ready. */
const grace = 2000;

function startWorker() {
  const worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module" });
  const failed = new Promise<void>((resolve) => (worker.onerror = () => resolve()));
  return { worker, failed };
}

/** The simulator, running in a Web Worker. The download starts as soon as an Engine is created. */
export class Engine {
  private host?: ReturnType<typeof startWorker> = startWorker();
  private module?: Promise<WebAssembly.Module>;
  /** Settles when all runs that have been requested are over. */
  private queue: Promise<unknown> = Promise.resolve();

  constructor(private readonly wasm: string | URL) {
    this.load().catch(() => {}); // ask reports the error
  }

  /** A failure is not kept, so the next call downloads the engine again. */
  private load(): Promise<WebAssembly.Module> {
    return (this.module ??= compile(this.wasm).catch((error) => {
      this.module = undefined;
      throw error;
    }));
  }

  /**
   * Answers a call after all earlier ones. It rejects with a message for the user if the call is invalid or the simulator failed to
   * load. Once `signal` is aborted, the run is skipped or cut short, so that it does not hold up later ones.
   */
  ask(call: Call, signal?: AbortSignal): Promise<unknown> {
    const value = this.queue.then(async () => this.run({ module: await this.load(), call }, signal));
    this.queue = value.then(
      () => {},
      () => {},
    );
    return value;
  }

  private async run(job: Job, signal?: AbortSignal): Promise<unknown> {
    signal?.throwIfAborted();
    const { worker, failed } = (this.host ??= startWorker());
    const { port1, port2 } = new MessageChannel();
    const responded = new Promise<Result>((resolve) => (port1.onmessage = ({ data }) => resolve(data)));
    const abandoned = new Promise<void>((resolve) =>
      signal?.addEventListener("abort", () => setTimeout(resolve, grace)),
    );
    worker.postMessage(job, [port2]);
    const result = await Promise.race([responded, failed, abandoned]);
    port1.close();
    if (!result) {
      worker.terminate();
      this.host = undefined;
      signal?.throwIfAborted();
      throw new Error("The simulator could not be started. Check your connection.");
    }
    if ("error" in result) throw new Error(result.error);
    return result.value;
  }
}
