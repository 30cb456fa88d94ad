// Replaces a gzip file with one that has brotli: node brotli.mjs PYODIDE < PATH
import { readFile, writeFile } from "node:fs/promises";
import { json } from "node:stream/consumers";
import { brotliCompressSync, constants, gunzipSync } from "node:zlib";

// Quality 11 takes twice as long, and saves 4 %.
const params = { [constants.BROTLI_PARAM_QUALITY]: 10, [constants.BROTLI_PARAM_LGWIN]: 24 };
const path = /** @type {string} */ (await json(process.stdin));
await writeFile(path, brotliCompressSync(gunzipSync(await readFile(path)), { params }));
