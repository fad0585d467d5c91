// The playground, beside the installed command of the same source. `.ci/thorough playground` builds both.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { after, before, test } from "node:test";
import { deflateRawSync } from "node:zlib";
import { decompress } from "fzstd";
import { Browser, complaints, frames, press } from "./browser.mjs";

const file = resolve(process.env.SPLITBRAIN_PLAYGROUND ?? "../../target/playground/playground.html");
const command = resolve(process.env.SPLITBRAIN_COMMAND ?? "../../target/release/splitbrain");
const ALGORITHMS = ["raft", "multi-paxos", "paxos", "pbft", "bully", "ring", "two-phase-commit", "saga"];
const SMALL = 'title = "Small"\nprotocol = "raft"\nnodes = 3\nduration = "2s"\nseeds = 2\n';

let browser;
let root;
before(async () => ([browser, root] = [await Browser.launch(), mkdtempSync(join(tmpdir(), "playground-"))]));
after(async () => {
  await browser.close();
  rmSync(root, { recursive: true });
});

/** Gives a test the page and an empty folder, and checks that nothing went wrong and that the page used no network. */
function onPage(name, look, options = { hash: "#edit" }) {
  test(name, async () => {
    const page = await browser.open(options.file ?? file, options);
    page.setDefaultTimeout(60_000);
    try {
      await look(page, mkdtempSync(join(root, "case-")));
      assert.deepEqual([page.faults, page.asked.filter((url) => !url.startsWith("blob:") && !/^file:.*\/(playground|raft)\.html/.test(url))], [[], []]);
    } finally {
      await page.context().close();
    }
  });
}

function installed(folder, ...words) {
  return spawnSync(command, words, { cwd: folder, encoding: "utf8", env: { PATH: process.env.PATH } });
}

const editor = (page) => page.getByLabel("The scenario", { exact: true });
const button = (place, name) => place.getByRole("button", { name, exact: true });
const example = (page, name) => page.getByLabel("Examples").selectOption(name);
const ready = (page) => page.waitForFunction(() => window.splitbrain?.ready);

/** Starts a command, and returns its exit code and its output. */
async function done(page, start) {
  const was = await page.evaluate(() => window.splitbrain.commands());
  await start();
  await page.waitForFunction((was) => window.splitbrain.commands() > was, was);
  return { code: await page.evaluate(() => window.splitbrain.exitCode()), text: await page.textContent(".output") };
}

const pressed = (page, name, place = page.locator(".commands")) => done(page, () => button(place, name).click());

async function typed(page, line) {
  await page.fill("[name=command]", line);
  return done(page, () => page.press("[name=command]", "Enter"));
}

async function saved(page, control, folder) {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  const path = join(folder, download.suggestedFilename());
  await download.saveAs(path);
  return path;
}

/** Presses a button. The installed command must give the same exit code, text and report for the same command line. */
async function asInstalled(page, folder, name) {
  const ours = await pressed(page, name);
  await saved(page, button(page.locator(".bar"), "Save"), folder);
  const theirs = installed(folder, ...(await page.inputValue("[name=command]")).split(" "));
  assert.equal(ours.code, theirs.status, ours.text);
  assert.ok(theirs.stdout.length > 100 && ours.text.includes(theirs.stdout), `${ours.text}\n${theirs.stdout}`);
  const report = readFileSync(join(folder, "report.html"));
  assert.ok(report.equals(readFileSync(await saved(page, button(page, "Save the report"), folder))));
  await page.frameLocator("iframe").locator("h1").waitFor();
  return ours;
}

function link(text, more = "") {
  return `#scenario=${deflateRawSync(text).toString("base64url")}${more}`;
}

test("the page has at most 5 MB, and no path of the machine that built it", () => {
  assert.ok(statSync(file).size <= 5e6);
  const packed = /id="engine">([^<]+)/.exec(readFileSync(file, "utf8"))[1];
  const engine = Buffer.from(decompress(Buffer.from(packed, "base64")));
  for (const path of [resolve("../.."), ".cargo/registry", "/registry/src/"]) assert.ok(!engine.includes(path), path);
});

onPage("it runs, fuzzes, replays and compares as the installed command does", async (page, folder) => {
  assert.equal((await asInstalled(page, folder, "Run")).code, 0);
  await example(page, "exercise");
  assert.equal((await asInstalled(page, folder, "Run")).code, 0);
  await page.fill("[name=seed]", "7");
  assert.match((await asInstalled(page, folder, "Replay")).text, /seed 7/);
  await example(page, "placements");
  assert.equal((await asInstalled(page, folder, "Compare")).code, 0);
  await example(page, "planted-bug");
  await page.selectOption("[name=bug]", "vote-not-persisted");
  assert.equal((await asInstalled(page, folder, "Fuzz")).code, 1);
  const last = await typed(page, "splitbrain replay last");
  assert.deepEqual([last.code, last.text], [1, installed(folder, "replay", "last").stdout]);
  assert.equal((await typed(page, "shrink last -o small.toml")).code, 0);
  assert.equal((await typed(page, "run small.toml")).code, 1);
  await example(page, "first");
  await page.selectOption("[name=rival]", "pbft");
  assert.match((await asInstalled(page, folder, "Compare")).text, /raft +pbft/);
  await page.selectOption("[name=member]", { label: "pbft" });
  assert.match((await asInstalled(page, folder, "Replay")).text, /· pbft · seed 0/);
});

for (const algorithm of ALGORITHMS) {
  onPage(`${algorithm} has the digests of the installed command, and failures replay in both`, async (page, folder) => {
    await example(page, `${algorithm}/swarm`);
    await saved(page, button(page.locator(".bar"), "Save"), folder);
    const line = "run scenario.toml --seeds 10 --format json";
    const theirs = installed(folder, ...line.split(" ")).stdout;
    assert.match(theirs, /"digest":"/);
    assert.equal((await typed(page, line)).text, theirs);

    const { bugs } = JSON.parse(installed(folder, "mutants", `${algorithm}/swarm`, "--protocol", algorithm, "--seeds", "5", "--format", "json").stdout);
    await page.selectOption("[name=bug]", bugs.find((bug) => bug.caught).id);
    await page.fill("[name=seeds]", "5");
    assert.equal((await pressed(page, "Fuzz")).code, 1);
    const failure = await saved(page, button(page.locator(".files li", { hasText: ".json" }).first(), "Save"), folder);
    const replayed = installed(folder, "replay", failure, "--format", "json");
    assert.deepEqual([replayed.status, JSON.parse(replayed.stdout).digest], [1, JSON.parse(readFileSync(failure, "utf8")).digest]);

    installed(folder, "run", "scenario.toml", "--seeds", "5", "--bug", await page.inputValue("[name=bug]"), "--failures", "ci");
    const fromCi = join(folder, "ci", readdirSync(join(folder, "ci")).find((name) => name.endsWith(".json")));
    const opened = await done(page, () => page.setInputFiles("[type=file]", fromCi));
    assert.deepEqual([opened.code, await page.inputValue("[name=seed]")], [1, String(JSON.parse(readFileSync(fromCi, "utf8")).seed)]);
    assert.ok(opened.text.includes(JSON.parse(readFileSync(fromCi, "utf8")).digest));
  });
}

onPage("the first seed of each shipped example is that of the installed command", async (page, folder) => {
  const names = await page.locator(".examples option").evaluateAll((all) => all.map((option) => option.value).filter((name) => name.includes("/")));
  assert.ok(names.length > 150);
  for (const name of names) {
    const line = `run ${name} --seed 0 --format json --quiet`;
    const theirs = installed(folder, ...line.split(" "));
    const ours = await typed(page, line);
    assert.equal(ours.code, theirs.status, name);
    for (const result of theirs.stdout.split("\n")) assert.ok(ours.text.includes(result), name);
  }
});

onPage("each algorithm has a lesson, and the user's faults reach the editor", async (page, folder) => {
  const links = page.locator(".algorithms a");
  assert.equal(await links.count(), ALGORITHMS.length);
  for (const [i, algorithm] of ALGORITHMS.entries()) {
    await links.nth(i).click();
    await page.getByText(new RegExp(`^${algorithm}, seed`)).waitFor();
    await page.locator(".lesson").waitFor();
  }
  await page.evaluate(() => window.splitbrain.goTo(1e8));
  await press(page, "1", "c");
  await page.waitForFunction(() => window.splitbrain.runs() > 1);
  const digest = await page.evaluate(() => window.splitbrain.digest());
  await button(page, "Edit and test this scenario").click();
  await saved(page, button(page.locator(".bar"), "Save"), folder);
  assert.equal(JSON.parse(installed(folder, "run", "scenario.toml", "--format", "json").stdout).digest.slice(0, 12), digest);
  await editor(page).fill(SMALL);
  await button(page.locator(".commands"), "Watch").click();
  await page.getByRole("heading", { name: "Small" }).waitFor();
}, {});

onPage("watching a variant names it, shows a missed requirement, and keeps the report", async (page) => {
  await example(page, "placements");
  await editor(page).fill(`expect.each.unavailable.max = "< 5s"\n${await editor(page).inputValue()}`);
  const report = await pressed(page, "Compare");
  assert.equal(report.code, 1);
  for (const [variant, sign] of [["three-regions", "✓"], ["two-regions", "✗"]]) {
    await page.selectOption("[name=member]", { label: variant });
    await button(page.locator(".commands"), "Watch").click();
    await page.getByRole("heading", { name: `(${variant})` }).waitFor();
    assert.equal((await page.textContent(".promises"))[0], sign);
    await page.goBack();
    assert.equal(await page.textContent(".output"), report.text);
  }
});

onPage("a link to the page for Raft keeps its lesson", async (page) => {
  assert.match(page.url(), /playground\.html#lesson=minority$/);
  assert.equal(await page.locator(".lesson").count(), 1);
}, { file: join(dirname(file), "raft.html"), hash: "#lesson=minority" });

onPage("errors stand at their lines", async (page) => {
  await editor(page).fill(`${SMALL}faults = [\n  { at = "1s", crahs = "n1" },\n]\n`);
  await button(page, "Line 7").click();
  assert.match(await page.textContent(".lines .wrong"), /crahs/);
  assert.match(await page.textContent(".problems"), /crash/);
  assert.ok(await editor(page).evaluate((field) => field.value.slice(field.selectionStart).startsWith("crahs")));
  assert.equal((await pressed(page, "Run")).code, 2);
  await editor(page).fill(SMALL);
  await page.locator(".problems li").waitFor({ state: "detached" });
});

onPage("a link has the scenario and the seed, and a reload keeps the text", async (page) => {
  await editor(page).fill(`${SMALL}# für 中\n`);
  await page.fill("[name=seed]", "18446744073709551000");
  await button(page, "Copy a link").click();
  const other = await browser.open(file, { hash: new URL(await page.getByLabel("The link").inputValue()).hash });
  assert.deepEqual([await editor(other).inputValue(), await other.inputValue("[name=seed]")], [`${SMALL}# für 中\n`, "18446744073709551000"]);
  await editor(other).fill(SMALL);
  await other.reload();
  await ready(other);
  assert.equal(await editor(other).inputValue(), SMALL);
  await other.context().close();
  await page.evaluate((hash) => (location.hash = hash), link("# another\n"));
  await button(page, "Undo").click();
  assert.equal(await editor(page).inputValue(), `${SMALL}# für 中\n`);
});

const MARKUP = "<img src=x onerror=alert(1)></script><b id=planted>";
onPage("markup in a link stays text, and a link starts no run", async (page) => {
  await page.waitForTimeout(1000);
  assert.deepEqual([await page.evaluate(() => window.splitbrain.commands()), await page.isHidden(".bench .progress")], [0, true]);
  await page.fill("[name=seed]", "");
  assert.ok((await pressed(page, "Run")).text.includes(MARKUP));
  const report = page.frameLocator("iframe");
  await report.getByText(MARKUP).first().waitFor();
  assert.equal(await report.locator("#planted, img").count(), 0);
  await button(page.locator(".commands"), "Watch").click();
  await page.getByRole("heading", { name: MARKUP }).waitFor();
  assert.equal(await page.locator("#planted, img").count(), 0);
}, { hash: link(SMALL.replace("Small", MARKUP), `&seed=${encodeURIComponent(MARKUP)}&bug=${encodeURIComponent(MARKUP)}`) });

onPage("a damaged or huge link is refused, and the text stays", async (page) => {
  const text = await editor(page).inputValue();
  for (const [hash, words] of [[link(SMALL).slice(0, -9), "damaged"], [link("#".repeat(50e6)), "link has more than"]]) {
    await page.evaluate((hash) => (location.hash = hash), hash);
    await page.getByText(words).waitFor();
    assert.equal(await editor(page).inputValue(), text);
  }
});

onPage("an endless scenario shows its progress, and can be stopped", async (page) => {
  const [long, many] = [SMALL.replace('"2s"', '"20h"'), SMALL.replace("seeds = 2", "seeds = 10000000")];
  for (const [endless, name, progress] of [[long, "Run", /for [2-9] s/], [many, "Fuzz", /of 10\s000\s000 runs/]]) {
    await editor(page).fill(endless);
    await button(page, name).click();
    await page.locator(".bench .progress").getByText(progress).waitFor();
    const stopped = await pressed(page, "Stop", page);
    assert.equal(stopped.code, null);
    assert.doesNotMatch(stopped.text, /HOLDS/);
  }
  await editor(page).fill(SMALL);
  assert.equal((await pressed(page, "Run")).code, 0);
  await editor(page).fill(`${SMALL}# changed`);
  await page.getByText("an earlier text").waitFor();
});

onPage("what needs the installed program says so", async (page) => {
  const refused = async (result) => {
    const { code, text } = await result;
    assert.deepEqual([code, /the installed splitbrain/.test(text)], [2, true], text);
  };
  for (const line of ["test --bin node", "--allow node run a.toml", "check a.edn", "explore raft", "new --from compose.yaml", "run zab", "run etcd/soak", "run raft --max-time 1s"]) {
    await refused(typed(page, line));
  }
  for (const protocol of ["server", "program", "etcd"]) {
    await editor(page).fill(SMALL.replace("raft", protocol));
    await refused(pressed(page, "Run"));
  }
});

onPage("it opens files as people save them", async (page) => {
  const sites = `${SMALL}network = { sites = ["west", "east"], round-trips = "trips.csv" }\n`;
  const files = [
    { name: "Mine.TOML", mimeType: "text/plain", buffer: Buffer.from(`\ufeff${sites.replaceAll("\n", "\r\n")}`, "utf16le") },
    { name: "trips.csv", mimeType: "text/csv", buffer: Buffer.from("from;west;east\r\nwest;;6,5\r\neast;7;\r\n") },
  ];
  await page.setInputFiles("[type=file]", files);
  await page.getByText("trips.csv", { exact: true }).waitFor();
  assert.equal(await editor(page).inputValue(), sites);
  assert.equal((await pressed(page, "Run")).code, 0);
});

onPage("each command of its help works", async (page) => {
  for (const line of await page.locator(".output button").allTextContents()) assert.equal((await typed(page, line)).code, 0, line);
});

for (const options of [{}, { colorScheme: "dark" }, { width: 390, height: 844 }]) {
  onPage(`it is accessible with ${JSON.stringify(options)}`, async (page) => {
    const check = async () => {
      await frames(page);
      assert.deepEqual(await complaints(page), []);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    };
    await check();
    await page.getByRole("link", { name: "Edit and test" }).click();
    await check();
    await typed(page, "run raft/soak --seeds 5 --bug vote-not-persisted");
    await editor(page).fill(`${SMALL}wrong = "text" # comment`);
    await button(page, "Line 6").waitFor();
    await check();
  }, options);
}
