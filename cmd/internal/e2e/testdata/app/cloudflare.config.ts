// The Vite plugin reads this instead of wrangler.toml.
import { bindings, defineConfig, exports } from "@cloudflare/config/public";

export default defineConfig({
  worker: {
    name: "app",
    entrypoint: "./index.js",
    compatibilityDate: "2026-04-20",
    compatibilityFlags: ["nodejs_compat"],
    env: {
      KV: bindings.kv({ id: "notes" }),
      INNER: bindings.worker({ worker: "app" }),
      ROOM: bindings.durableObject({ worker: "app", exportName: "Room" }),
    },
    exports: { Room: exports.durableObject({ storage: "sqlite" }) },
  },
});
