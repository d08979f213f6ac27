import * as workers from "cloudflare:workers";

export { default } from "./handler.js";

interface Env {
  KV: KVNamespace;
}

export class Api extends workers.WorkerEntrypoint<Env> {
  #version = 7;
  get version() {
    return this.#version;
  }
  async fetch() {
    return new Response(`${await this.read()}`);
  }
  async read(...args: number[]) {
    await this.env.KV.get("entrypoint");
    return args.length;
  }
}

export class Room extends workers.DurableObject<Env> {
  #marked = marked;
  async read() {
    await this.env.KV.get("object");
    return this.read === this.#marked;
  }
}
const marked = Room.prototype.read; // as a decorator would keep it

export class Flow extends (workers.WorkflowEntrypoint ?? Object) {
  async run() {}
}
