export default { cacheDir: ".vite", test: { include: ["node.test.js"], testTimeout: 120_000, hookTimeout: 120_000 } };
