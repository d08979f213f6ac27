export default { cacheDir: ".vite", test: { include: ["node.test.mjs"], testTimeout: 120_000, hookTimeout: 120_000 } };
