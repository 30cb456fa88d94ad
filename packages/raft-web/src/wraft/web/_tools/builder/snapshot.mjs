// Makes the snapshot that a browser would make: node snapshot.mjs PYODIDE < { config, target }
import { readFile, writeFile } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";

import { makeSnapshot } from "../../_static/python.mjs";

process.env.TZ = "UTC"; // the same on every machine
const { config, target } = JSON.parse(await text(process.stdin));
const read = async (path) => new Response(new Uint8Array(await readFile(path)));
const memory = await makeSnapshot({ ...config, pyodide: `${process.argv[2]}/` }, read);
await writeFile(target, gzipSync(memory));
process.exit(0); // the timers of Pyodide would keep the process alive
