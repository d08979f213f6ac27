import { cloudflare } from "@cloudflare/vite-plugin";

const plugin = cloudflare({ inspectorPort: false, config: { compatibility_date: "2026-04-20" } });

export default { cacheDir: ".vite", server: { host: "127.0.0.1", port: 0 }, plugins: [plugin] };
