// The Vite plugin reads this instead of wrangler.toml.
import { bindings, defineConfig } from "@cloudflare/config/public";

export default defineConfig({
  worker: {
    name: "state",
    entrypoint: "./index.js",
    compatibilityDate: "2026-04-20",
    env: { KV: bindings.kv({ id: "sessions" }), DB: bindings.d1({ id: "00000000-0000-4000-8000-000000000000" }) },
  },
});
