const { cloudflareTest } = await import(process.env.WORKERS_PLUGIN);

export default { cacheDir: ".vite", plugins: [cloudflareTest({ wrangler: { configPath: "./wrangler.jsonc" } })] };
