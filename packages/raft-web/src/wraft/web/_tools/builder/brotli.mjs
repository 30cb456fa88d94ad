// Replaces a gzip file with one that has brotli: node brotli.mjs PYODIDE < JOB
import { readFile, writeFile } from "node:fs/promises";
import { json } from "node:stream/consumers";
import { brotliCompressSync, constants, gunzipSync } from "node:zlib";

const { path, quality } = /** @type {{path: string, quality: number}} */ (
  await json(process.stdin)
);
const params = { [constants.BROTLI_PARAM_QUALITY]: quality, [constants.BROTLI_PARAM_LGWIN]: 24 };
await writeFile(path, brotliCompressSync(gunzipSync(await readFile(path)), { params }));
