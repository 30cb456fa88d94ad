// Bundles the page, and compresses it with brotli as `wraft web build` does.
import { readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync } from "node:zlib";
import { buildSync } from "esbuild";

buildSync({ entryPoints: ["page.mjs"], bundle: true, minify: true, outfile: "bundle.js" });
writeFileSync("bundle.js.br", brotliCompressSync(readFileSync("bundle.js")));
