// Copies the lessons from dist to the directory named by the first argument, and adds a .gz and a .br for each file.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";

const dist = join(import.meta.dirname, "dist");
const site = process.argv[2];
const encodings = {
  "": (data) => data,
  ".gz": (data) => gzipSync(data, { level: 9 }),
  // The best quality saves little, and takes much longer.
  ".br": (data) => brotliCompressSync(data, { params: { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 10 } }),
};

mkdirSync(site, { recursive: true });
for (const [suffix, encode] of Object.entries(encodings)) {
  let total = 0;
  for (const name of readdirSync(dist).filter((file) => file !== "report.html")) {
    const data = encode(readFileSync(join(dist, name)));
    writeFileSync(join(site, name + suffix), data);
    total += data.length;
  }
  console.log(`${site}/*${suffix}: ${(total / 1e6).toFixed(2)} MB`);
}
