// How long the live page takes to show the effect of a click: `node test/play-speed.mjs COMMAND SCENARIO SECOND`.
// Prints the shortest time of a few clicks, and the most memory that the command has held.

import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Browser } from "./browser.mjs";

const [command, scenario, second] = process.argv.slice(2);
const server = spawn(command, ["play", "--no-open", "--quiet", scenario], { stdio: ["ignore", "pipe", "inherit"] });
const browser = await Browser.launch();
try {
  const { value: line } = await createInterface(server.stdout)[Symbol.asyncIterator]().next();
  const page = await browser.visit(/http:\S+/.exec(line)[0]);
  page.setDefaultTimeout(120_000);
  await page.evaluate((time) => window.splitbrain.goTo(time), Number(second) * 1e9);
  await page.waitForFunction(() => window.splitbrain.hasSteps());

  // Each click pauses another node.
  const times = [];
  for (const node of ["1", "2", "3"]) {
    const before = await page.evaluate(() => ({ scenario: window.splitbrain.scenario(), runs: window.splitbrain.runs() }));
    await page.keyboard.press(node);
    const start = performance.now();
    await page.keyboard.press("p");
    await page.waitForFunction((was) => window.splitbrain.scenario() !== was, before.scenario);
    times.push(performance.now() - start);
    await page.waitForFunction((was) => window.splitbrain.runs() > was, before.runs);
    await page.evaluate((time) => window.splitbrain.goTo(time), Number(second) * 1e9);
  }

  const kilobytes = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, "utf8"))[1]);
  console.log(JSON.stringify({ seconds: Math.min(...times) / 1000, megabytes: kilobytes / 1024 }));
} finally {
  server.kill();
  await browser.close();
}
