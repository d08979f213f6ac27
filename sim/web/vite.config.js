// The app has two entry points, which are built separately so that neither needs a shared chunk:
// index.html by default, and report.html with --mode report. File names carry no hashes, because
// the output is committed.

const licences = "licences.txt";

/** Folds the script, the styles and the licences into report.html, so that a report is a single file. */
const singleFile = {
  name: "single-file",
  enforce: "post",
  generateBundle: {
    order: "post",
    handler(_, bundle) {
      const take = (name) => {
        const { code, source } = bundle[name];
        delete bundle[name];
        return code ?? source;
      };
      const html = bundle["report.html"];
      html.source = html.source
        .replace(/<link rel="stylesheet"[^>]*>/, () => `<style>${take("page.css")}</style>`)
        .replace(/<script type="module"[^>]*>/, () => `<script type="module">${take("page.js")}`)
        .concat(`<!--\n${take(licences)}-->\n`);
    },
  },
};

export default ({ mode }) => ({
  base: "./",
  plugins: mode === "report" ? [singleFile] : [],
  build: {
    outDir: process.env.DIST ?? "dist",
    emptyOutDir: false, // keeps engine.wasm and the other entry point
    modulePreload: false,
    license: { fileName: licences },
    rolldownOptions: {
      input: mode === "report" ? "report.html" : "index.html",
      output: { entryFileNames: "page.js", assetFileNames: "page[extname]" },
    },
  },
  worker: { format: "es", rolldownOptions: { output: { entryFileNames: "worker.js" } } },
});
