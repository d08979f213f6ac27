import { download, DownloadError, maxSilence } from "../download";
import type { Call, Result } from "./reactor";
import type { Job } from "./worker";

export type * from "./types";
export type { Call };

/**
 * Returns the content of a .gz file. The page unpacks it, because many servers would send the engine uncompressed. Some
 * declare the file as an encoding, in which case the browser has unpacked it already.
 */
async function unpack(body: Blob): Promise<ArrayBuffer> {
  const [first, second] = new Uint8Array(await body.slice(0, 2).arrayBuffer());
  const isGzip = first === 0x1f && second === 0x8b; // RFC 1952, section 2.3.1
  if (!isGzip) return body.arrayBuffer();
  return new Response(body.stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}

async function compile(url: string): Promise<WebAssembly.Module> {
  if (typeof WebAssembly === "undefined") {
    throw new Error(
      "The simulator needs WebAssembly, which this browser lacks or has turned off, as Safari does in Lockdown Mode. " +
        "Allow it for this site, or use another browser.",
    );
  }
  return download(url, async (body) => WebAssembly.compile(await unpack(body)));
}

/** How many ms an aborted run may continue before its worker is replaced. Most runs end sooner than a new worker would be ready. */
const grace = 2000;

function startWorker() {
  const worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module" });
  const failed = new Promise<void>((resolve) => (worker.onerror = () => resolve()));
  const started = new Promise<void>((resolve) => (worker.onmessage = () => resolve()));
  return { worker, failed, started };
}

/** The simulator, running in a Web Worker. The download starts as soon as an Engine is created. */
export class Engine {
  private host?: ReturnType<typeof startWorker> = startWorker();
  private module?: Promise<WebAssembly.Module>;
  /** Settles when all runs that have been requested are over. */
  private queue: Promise<unknown> = Promise.resolve();

  constructor(private readonly wasm: string) {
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
    // The calls that wait share one download, so they also fail together.
    const value = Promise.all([this.load(), this.queue]).then(([module]) => this.run({ module, call }, signal));
    this.queue = value.then(
      () => {},
      () => {},
    );
    return value;
  }

  private async run(job: Job, signal?: AbortSignal): Promise<unknown> {
    signal?.throwIfAborted();
    const { worker, failed, started } = (this.host ??= startWorker());
    const { port1, port2 } = new MessageChannel();
    const responded = new Promise<Result>((resolve) => (port1.onmessage = ({ data }) => resolve(data)));
    const abandoned = new Promise<void>((resolve) =>
      signal?.addEventListener("abort", () => setTimeout(resolve, grace)),
    );
    // The browser downloads the worker's script by itself, without a time limit.
    const silent = new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, maxSilence);
      started.then(() => clearTimeout(timer));
    });
    worker.postMessage(job, [port2]);
    const result = await Promise.race([responded, failed, silent, abandoned]);
    port1.close();
    if (!result) {
      worker.terminate();
      this.host = undefined;
      signal?.throwIfAborted();
      throw new DownloadError("The simulator could not be started. Check your connection.");
    }
    if ("error" in result) throw new Error(result.error);
    return result.value;
  }
}
