// The Vite plugin reads this instead of recent.toml.
import { bindings, defineConfig, exports } from "@cloudflare/config/public";

export default defineConfig({
  worker: {
    name: "traced",
    entrypoint: "./index.ts",
    compatibilityDate: "2026-04-20",
    compatibilityFlags: ["nodejs_compat"],
    env: {
      KV: bindings.kv({ id: "notes" }),
      DB: bindings.d1({ name: "shop" }),
      FILES: bindings.r2({ name: "files" }),
      JOBS: bindings.queue({ name: "jobs" }),
      API: bindings.worker({ worker: "traced", exportName: "Api" }),
      MAIL: bindings.sendEmail(),
      FLOW: bindings.workflow({ name: "flow", worker: "traced", exportName: "Flow" }),
      ROOM: bindings.durableObject({ worker: "traced", exportName: "Room" }),
    },
    exports: { Room: exports.durableObject({ storage: "sqlite" }), Flow: exports.workflow({ name: "flow" }) },
  },
});
