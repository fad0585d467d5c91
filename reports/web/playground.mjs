// Puts the engine and its data into the playground. `scripts/page` calls it with the engine, the licences and a folder for the page.

import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deflateRawSync } from "node:zlib";

const MOST_BYTES = 5e6;

const [file, licences, folder] = process.argv.slice(2);
// A page that GitHub builds says where its source is.
const { GITHUB_SERVER_URL, GITHUB_REPOSITORY } = process.env;
const repository = GITHUB_REPOSITORY === undefined ? null : `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}`;
const code = readFileSync(file);
let start;
const event = (_head, _size, body, size) => (start = Buffer.from(new Uint8Array(engine.memory.buffer, body, size)));
const { exports: engine } = new WebAssembly.Instance(new WebAssembly.Module(code), { page: { event, milliseconds: () => 0 } });
engine.start();
const page = readFileSync(new URL("playground.html", import.meta.url), "utf8")
  .replace("@@PLAYGROUND@@", () => deflateRawSync(JSON.stringify({ ...JSON.parse(start), repository, licences: readFileSync(licences, "utf8") }), { level: 9 }).toString("base64"))
  .replace("@@ENGINE@@", () => execFileSync("zstd", ["-19", "--stdout", file], { maxBuffer: 2 * MOST_BYTES }).toString("base64"));
const size = Buffer.byteLength(page);
if (size > MOST_BYTES) throw new Error(`the page has ${size} bytes; the maximum is ${MOST_BYTES}`);
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, "playground.html"), page);
console.log(`${join(folder, "playground.html")} has ${(size / 1e6).toFixed(2)} MB`);
