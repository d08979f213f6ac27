import type { Result } from './reactor'
import type { Lesson, Recording, Request } from './types'
import type { Call } from './worker'

export type * from './types'

async function download(url: string | URL): Promise<Response> {
  const response = await fetch(url)
  if (!response.ok) throw new Error(`${url} could not be loaded: status ${response.status}.`)
  return response
}

export async function loadLessons(url: string | URL): Promise<Lesson[]> {
  return (await download(url)).json()
}

/** The simulator, running in a Web Worker. The download starts as soon as an Engine is created. */
export class Engine {
  private readonly worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' })
  private readonly failed = new Promise<Result>((resolve) => {
    this.worker.onerror = () => resolve({ error: 'The simulator could not be started.' })
  })
  private readonly module: Promise<WebAssembly.Module>

  constructor(wasm: string | URL) {
    // compileStreaming is not used, because it needs a content type that some static hosts do not send.
    this.module = download(wasm).then(async (response) => WebAssembly.compile(await response.arrayBuffer()))
    this.module.catch(() => {}) // play reports the error
  }

  /** Runs a request. It rejects with a message for the user if the request is invalid or the simulator failed to load. */
  async play(lesson: Lesson, request: Request): Promise<Recording> {
    const call: Call = { module: await this.module, lesson, request }
    const { port1, port2 } = new MessageChannel()
    const responded = new Promise<Result>((resolve) => (port1.onmessage = ({ data }) => resolve(data)))
    this.worker.postMessage(call, [port2])
    const result = await Promise.race([responded, this.failed])
    port1.close()
    if ('error' in result) throw new Error(result.error)
    return result.recording
  }
}
