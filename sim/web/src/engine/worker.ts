import { answer, type Call } from "./reactor";

export interface Job {
  module: WebAssembly.Module;
  call: Call;
}

self.onmessage = async ({ data, ports }: MessageEvent<Job>) => {
  const result = await answer(data.module, data.call).catch((error) => ({ error: String(error) }));
  ports[0]?.postMessage(result);
};

self.postMessage("started");
