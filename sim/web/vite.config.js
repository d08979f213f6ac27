// Names have no hashes, because the output is committed.
export default {
  base: "./",
  build: {
    emptyOutDir: false, // keeps engine.wasm
    modulePreload: false,
    license: { fileName: "licences.txt" },
    rolldownOptions: { output: { entryFileNames: "page.js", assetFileNames: "page[extname]" } },
  },
  worker: { format: "es", rolldownOptions: { output: { entryFileNames: "worker.js" } } },
};
