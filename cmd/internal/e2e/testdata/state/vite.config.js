import { cloudflare } from "@cloudflare/vite-plugin";

const plugin = cloudflare({ inspectorPort: false, types: { generate: false } });

export default { cacheDir: ".vite", server: { host: "127.0.0.1", port: 0 }, plugins: [plugin] };
