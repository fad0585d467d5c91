// The four uses of the playground in Firefox, beside the installed command. `.ci/thorough playground` builds both.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import puppeteer from "puppeteer-core";

const file = resolve(process.env.SPLITBRAIN_PLAYGROUND ?? "../../target/playground/playground.html");
const command = resolve(process.env.SPLITBRAIN_COMMAND ?? "../../target/release/splitbrain");

// Playwright needs its own build of Firefox, and Puppeteer drives the usual one. It must not look up any name.
const FIREFOX = { browser: "firefox", executablePath: process.env.FIREFOX ?? "/usr/bin/firefox-esr", extraPrefsFirefox: { "network.dns.disabled": true } };

let browser;
let page;
let folder;
const faults = [];

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "firefox-"));
  browser = await puppeteer.launch(FIREFOX);
  page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => faults.push(error.message));
  await page.setViewport({ width: 1366, height: 650 });
  await page.goto(pathToFileURL(file).href);
  await idle();
});

after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
  assert.deepEqual(faults, []);
});

const idle = () => page.waitForFunction(() => window.splitbrain?.isIdle());
const read = (selector, property = "textContent") => page.$eval(selector, (element, property) => element[property], property);

async function click(selector) {
  await page.click(selector);
  await idle();
}

function installed(...words) {
  return spawnSync(command, words, { cwd: folder, encoding: "utf8", env: { PATH: process.env.PATH } });
}

/** The installed command gives the same exit code and text as the last command of the page, whose report is drawn. */
async function assertAsInstalled(code) {
  writeFileSync(join(folder, "scenario.toml"), await read("textarea", "value"));
  const theirs = installed(...(await read("[name=command]", "value")).split(" "));
  assert.deepEqual([theirs.status, await page.evaluate(() => window.splitbrain.exitCode())], [code, code]);
  assert.ok(theirs.stdout.length > 100 && (await read(".folds .output")).includes(theirs.stdout));

  const frame = await (await page.$("iframe")).contentFrame();
  await frame.waitForSelector("h1");
  return frame;
}

test("Watch: one click crashes the leader", async () => {
  await click(".narration .main");
  await page.waitForFunction(() => window.splitbrain.runs() > 1 && window.splitbrain.isIdle());

  writeFileSync(join(folder, "scenario.toml"), await read("textarea", "value"));
  const { digest } = JSON.parse(installed("run", "scenario.toml", "--format", "json").stdout);
  assert.equal(await page.evaluate(() => window.splitbrain.digest()), digest.slice(0, 12));
  await page.waitForSelector(".node.down");
});

test("Run", async () => {
  await click(".tabs button:nth-child(2)");
  await assertAsInstalled(0);
});

test("Compare", async () => {
  await click(".tabs button:nth-child(4)");
  await assertAsInstalled(0);
});

test("Find a bug: the story fits the screen, and its run can be watched", async () => {
  await click(".tabs button:nth-child(3)");
  await click(".cards button");
  const frame = await assertAsInstalled(1);
  assert.ok(await frame.$eval(".storyline", (story) => story.getBoundingClientRect().bottom <= innerHeight));

  await click(".result .main");
  const { digest } = JSON.parse(installed("replay", "last", "--format", "json").stdout);
  assert.equal(await page.evaluate(() => window.splitbrain.digest()), digest.slice(0, 12));
});
