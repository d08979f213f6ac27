import { existsSync } from "node:fs";

const options = { wrangler: { configPath: "./wrangler.toml" } };
const test = { include: ["workerd.test.js"], testTimeout: 60_000 };
const name = ["@cloudflare/vitest-plugin", "@cloudflare/vitest-pool-workers"].find((name) => existsSync(`node_modules/${name}`));
const { cloudflareTest } = await import(name);

// The old pool has no plugin.
export default cloudflareTest
  ? { cacheDir: ".vite", test, plugins: [cloudflareTest(options)] }
  : (await import(`${name}/config`)).defineWorkersConfig({ cacheDir: ".vite", test: { ...test, poolOptions: { workers: options } } });
