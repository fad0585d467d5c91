// Makes the pictures of the documents: `npm run pictures`, or `npm run pictures -- path/to/splitbrain`.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Browser } from "./test/browser.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
const splitbrain = resolve(process.argv[2] ?? join(root, "target/release/splitbrain"));
const folder = mkdtempSync(join(tmpdir(), "splitbrain-pictures-"));
const pictures = join(root, "docs/pictures");

/** Runs a command in the temporary folder, so that the paths in its pages are short. */
function command(...words) {
  const run = spawnSync(splitbrain, [...words, "--quiet"], { cwd: folder, stdio: "pipe" });
  if (run.error) throw run.error;
  if (run.status > 1) throw new Error(run.stderr.toString());
}

/** Replays the failure that the README shows, and gives the path of its report. */
function failureOfReadme() {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  writeFileSync(join(folder, "split.toml"), readme.match(/```toml split\.toml\n(.*?)```/s)[1]);
  const [, words] = readme.match(/^\$ splitbrain (replay split\.toml .*--report failure\.html)/m);
  command(...words.split(" "));
  return join(folder, "failure.html");
}

/** Compares and gives the path of the page. */
function comparison(name, ...what) {
  const page = join(folder, `${name}.html`);
  command("compare", ...what, "--output", page);
  return page;
}

/** Takes a picture of a page, at this time of its run if it is the live page. */
async function picture(browser, name, page, options, time) {
  const shown = await browser.open(page, options);
  await shown.waitForFunction(() => window.splitbrain.isIdle?.() ?? true);
  if (time !== undefined) await shown.evaluate((time) => window.splitbrain.goTo(time), time);
  await shown.screenshot({ path: join(pictures, `${name}.png`) });
  await shown.context().close();
}

mkdirSync(pictures, { recursive: true });
const browser = await Browser.launch();
try {
  const broken = failureOfReadme();
  await picture(browser, "broken", broken, { width: 1366, height: 768 });
  await picture(browser, "play", join(root, "docs/playground.html"), { width: 1280, height: 720, hash: "#lesson=minority" }, 1.18e9);
  const compared = comparison("compared", "raft", "multi-paxos", "pbft", "--seeds", "10");
  await picture(browser, "compared", compared, { width: 1366, height: 768 });
  const matrix = comparison("matrix", "--matrix", "--seeds", "10");
  await picture(browser, "matrix", matrix, { width: 1366, height: 768 });
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
