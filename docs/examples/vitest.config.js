// Each example is a project of Vitest. 'npm test' runs the example of the current directory, or all of them here.
import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { cloudflareTest } from "@cloudflare/vitest-plugin";

const here = import.meta.dirname;
const all = readdirSync(here).filter((name) => existsSync(path.join(here, name, "wrangler.jsonc")));
const current = path.basename(process.env.INIT_CWD ?? here);

export default {
  test: {
    projects: (all.includes(current) ? [current] : all).map((name) => ({
      root: path.join(here, name),
      test: { name, testTimeout: 60_000 },
      plugins: [cloudflareTest({ wrangler: { configPath: "./wrangler.jsonc" } })],
    })),
  },
};
