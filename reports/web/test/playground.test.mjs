// The playground, beside the installed command of the same source. `.ci/thorough playground` builds both.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before, test } from "node:test";
import { deflateRawSync } from "node:zlib";
import { decompress } from "fzstd";
import { assertInSight, Browser, complaints, drawn, frames, press, SCREENS } from "./browser.mjs";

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
    page.setDefaultTimeout(120_000);
    try {
      if (!options.isEndless) await idle(page);
      await look(page, mkdtempSync(join(root, "case-")));
      assert.deepEqual([page.faults, page.asked.filter((url) => !url.startsWith("blob:") && !/^file:.*\/playground\.html/.test(url))], [[], []]);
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
const idle = (page) => page.waitForFunction(() => window.splitbrain?.isIdle());
const digest = (page) => page.evaluate(() => window.splitbrain.digest());
const verdict = (page) => page.textContent(".result [role=status]");

/** Does something, waits for its result, and returns the exit code and the text of the last command. */
async function done(page, start) {
  await start();
  await idle(page);
  return { code: await page.evaluate(() => window.splitbrain.exitCode()), text: await page.textContent(".folds .output") };
}

const pressed = (page, name) => done(page, () => button(page, name).click());
const chosen = (page, list, value) => done(page, () => page.selectOption(`[name=${list}]`, value));
const example = (page, name) => chosen(page, "example", `example=${name}`);
const edited = (page, text) => done(page, () => editor(page).fill(text));

async function entered(page, field, text) {
  await page.fill(`[name=${field}]`, text);
  return done(page, () => page.press(`[name=${field}]`, "Enter"));
}

async function typed(page, line) {
  await page.$eval("[name=command]", (field) => (field.closest("details").open = true));
  return entered(page, "command", line);
}

/** The frame of the report, once it is drawn. */
async function report(page) {
  const frame = await (await page.waitForSelector("iframe")).contentFrame();
  // By default, this polls on animation frames, which a browser may stop for a frame that is out of sight.
  await frame.waitForFunction(() => window.splitbrain?.ready, undefined, { polling: 20 });
  return frame;
}

/** The steps of a story. The labels of its arrows are left out, because the layout decides their rows. */
const story = (frame) => frame.locator(".storyrow :is(.caption, .time)").allTextContents();

async function saved(page, control, folder) {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  const path = join(folder, download.suggestedFilename());
  await download.saveAs(path);
  return path;
}

/** Saves a file from the list of files. */
async function savedFile(page, name, folder) {
  await page.$eval(".files", (files) => (files.open = true));
  return saved(page, button(page.locator(".files li", { hasText: name }).first(), "Save"), folder);
}

/** The installed command must give the same exit code, text and report for the last command line of the page. */
async function asInstalled(page, folder, action) {
  const ours = await action;
  writeFileSync(join(folder, "scenario.toml"), await editor(page).inputValue());
  const theirs = installed(folder, ...(await page.inputValue("[name=command]")).split(" "));
  assert.equal(ours.code, theirs.status, ours.text);
  assert.ok(theirs.stdout.length > 100 && ours.text.includes(theirs.stdout), `${ours.text}\n${theirs.stdout}`);

  const written = readFileSync(join(folder, "report.html"));
  assert.ok(written.equals(readFileSync(await savedFile(page, "report.html", folder))));
  await report(page);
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
  const same = (action) => asInstalled(page, folder, action);
  assert.equal((await same(pressed(page, "Run"))).code, 0);
  assert.match((await same(entered(page, "seed", "7"))).text, /seed 7/);
  assert.match((await same(pressed(page, "Compare"))).text, /raft +multi-paxos/);
  assert.match((await same(chosen(page, "rival", "pbft"))).text, /raft +pbft/);
  assert.equal((await same(example(page, "placements"))).code, 0);

  await example(page, "raft/swarm");
  await pressed(page, "Find a bug");
  assert.equal((await same(chosen(page, "bug", "vote-not-persisted"))).code, 1);
  const last = await typed(page, "splitbrain replay last");
  assert.deepEqual([last.code, last.text], [1, installed(folder, "replay", "last").stdout]);
  assert.equal((await typed(page, "shrink last -o small.toml")).code, 0);
  assert.equal((await typed(page, "run small.toml")).code, 1);
});

for (const algorithm of ALGORITHMS) {
  onPage(`${algorithm}: three choices lead to each story, which fits the screen and becomes the state`, async (page, folder) => {
    await chosen(page, "algorithm", algorithm);
    for (const card of [0, 1, 2]) {
      await pressed(page, "Find a bug");
      if (card > 0) await pressed(page, "Find a bug");
      assert.equal((await done(page, () => page.locator(".cards button").nth(card).click())).code, 1);
      assert.match(await verdict(page), /Broken.* runs failed.*planted bug/);

      // On a phone, each step takes several lines, so only the start of the story fits.
      const frame = await report(page);
      for (const size of SCREENS.toReversed()) {
        await page.setViewportSize(size);
        await frames(frame);
        await assertInSight(page, ".result .said", ".result .actions", "iframe");
        await assertInSight(frame, "h1", size.width < 600 ? ".storyline li:first-child .number" : ".storyrow");
      }

      // The file, Watch and Run have the run of the report.
      const steps = await story(frame);
      const file = await saved(page, button(page, "Save the failure"), folder);
      const replayed = installed(folder, "replay", file, "--format", "json");
      await pressed(page, "Watch");
      assert.deepEqual([replayed.status, JSON.parse(replayed.stdout).digest.slice(0, 12)], [1, await digest(page)]);
      await button(page, "Go to the moment").waitFor();
      assert.equal((await pressed(page, "Run")).code, 1);
      assert.deepEqual(await story(await report(page)), steps);
    }
    assert.equal((await pressed(page, "Run without the bug")).code, 0);
    await pressed(page, "Find a bug");
    assert.equal(await page.locator(".cards button").count(), 3);
  }, SCREENS[0]);

  onPage(`${algorithm} has the digests of the installed command, and failures replay in both`, async (page, folder) => {
    const line = `run ${algorithm}/swarm --seeds 10 --format json`;
    const theirs = installed(folder, ...line.split(" ")).stdout;
    assert.match(theirs, /"digest":"/);
    assert.equal((await typed(page, line)).text, theirs);

    const { bugs } = JSON.parse(installed(folder, "mutants", `${algorithm}/swarm`, "--protocol", algorithm, "--seeds", "5", "--format", "json").stdout);
    const failing = ["run", `${algorithm}/swarm`, "--seeds", "5", "--bug", bugs.find((bug) => bug.caught).id];
    assert.equal((await typed(page, failing.join(" "))).code, 1);
    const failure = await savedFile(page, ".json", folder);
    const replayed = installed(folder, "replay", failure, "--format", "json");
    assert.deepEqual([replayed.status, JSON.parse(replayed.stdout).digest], [1, JSON.parse(readFileSync(failure, "utf8")).digest]);

    installed(folder, ...failing, "--failures", "ci");
    const fromCi = join(folder, "ci", readdirSync(join(folder, "ci")).find((name) => name.endsWith(".json")));
    const stored = JSON.parse(readFileSync(fromCi, "utf8")).digest;
    const opened = await done(page, () => page.setInputFiles("[type=file]", fromCi));
    assert.deepEqual([opened.code, opened.text.includes(stored)], [1, true]);
    await pressed(page, "Watch it");
    assert.equal(await digest(page), stored.slice(0, 12));
  });
}

onPage("the first seed of each shipped example is that of the installed command", async (page, folder) => {
  const names = new Set();
  for (const algorithm of ALGORITHMS) {
    await chosen(page, "algorithm", algorithm);
    const values = await page.locator("[name=example] option").evaluateAll((all) => all.map((option) => option.value));
    for (const value of values.filter((value) => value.includes("/"))) names.add(value.replace("example=", ""));
  }

  assert.ok(names.size > 150);
  for (const name of names) {
    const line = `run ${name} --seed 0 --format json --quiet`;
    const theirs = installed(folder, ...line.split(" "));
    const ours = await typed(page, line);
    assert.equal(ours.code, theirs.status, name);
    for (const result of theirs.stdout.split("\n")) assert.ok(ours.text.includes(result), name);
  }
});

for (const size of SCREENS) {
  onPage(`each view is in sight after its button at ${size.width} x ${size.height}`, async (page) => {
    assert.match(await page.textContent(".caption"), /^splitbrain finds bugs/);
    await assertInSight(page, "nav.top :is(button, select):visible", ".caption", ".narration .main", ".stage .node");

    for (const algorithm of ALGORITHMS.toReversed()) {
      await chosen(page, "algorithm", algorithm);
      for (const time of await page.evaluate(() => window.splitbrain.stops())) {
        await page.evaluate((time) => window.splitbrain.goTo(time), time);
        await assertInSight(page, ".caption", ".narration .main", ".stage .node");
      }
    }

    for (const view of ["Run", "Compare"]) {
      await pressed(page, "Edit");
      assert.equal((await pressed(page, view)).code, 0);
      await assertInSight(page, ".result .verdict", "iframe");
      await assertInSight(await report(page), "h1");
      if (await editor(page).isVisible()) await pressed(page, "Edit");
    }
  }, size);
}

onPage("one click crashes the leader, and the fault is in the address, the editor and each view", async (page, folder) => {
  await button(page, "Crash the leader").click();
  await page.waitForFunction(() => window.splitbrain.runs() > 1 && window.splitbrain.isIdle());
  const crashed = await digest(page);

  await chosen(page, "algorithm", "ring");
  await done(page, () => page.goBack());
  await page.getByText(/^raft, seed/).waitFor();
  assert.equal(await digest(page), crashed);
  await done(page, () => page.reload());
  assert.equal(await digest(page), crashed);

  await pressed(page, "Edit");
  await saved(page, button(page.locator(".panel"), "Save"), folder);
  assert.equal(JSON.parse(installed(folder, "run", "scenario.toml", "--format", "json").stdout).digest.slice(0, 12), crashed);
  assert.match((await pressed(page, "Run")).text, /all 20 runs[^]*crashes/);
}, {});

onPage("a link opens the same comparison, and the same failure", async (page) => {
  const inOtherTab = async (look) => {
    await button(page, "Share").click();
    const other = await browser.open(file, { hash: new URL(await page.getByLabel("The link").inputValue()).hash });
    await idle(other);
    assert.equal(await look(other), await look(page));
    await other.context().close();
  };

  await chosen(page, "rival", "raft");
  await inOtherTab((one) => one.textContent(".folds .output"));
  await pressed(page, "Find a bug");
  await done(page, () => page.click(".cards button"));
  await inOtherTab(async (one) => (await report(one)).textContent(".storyline"));
}, { hash: "#lesson=bully&view=compare" });

onPage("a search in the user's scenario adds random faults, and keeps its text", async (page) => {
  await edited(page, SMALL.replace('"2s"', '"8s"'));
  await chosen(page, "bug", "vote-not-persisted");
  // The bug needs a crash, so these runs do not test it.
  assert.equal((await pressed(page, "Run")).code, 3);
  assert.equal((await pressed(page, "Find it with random faults")).code, 1);
  assert.equal(await editor(page).inputValue(), SMALL.replace('"2s"', '"8s"'));
  await pressed(page, "Edit that run");
  assert.match(await editor(page).inputValue(), /shrunk from/);
  assert.match(await verdict(page), /Broken/);
});

onPage("a failed variant decides the verdict, and each side can be watched", async (page) => {
  await example(page, "placements");
  await edited(page, `expect.each.unavailable.max = "< 5s"\n${await editor(page).inputValue()}`);
  assert.equal((await pressed(page, "Run")).code, 1);
  assert.match(await verdict(page), /Broken.*1 of 2.*two-regions/);
  await pressed(page, "Watch it");
  assert.equal((await page.textContent(".promises"))[0], "✗");

  await chosen(page, "example", "own");
  const compared = await pressed(page, "Compare");
  assert.equal(compared.code, 1);
  for (const [variant, sign] of [["three-regions", "✓"], ["two-regions", "✗"]]) {
    await pressed(page, `Watch ${variant}`);
    assert.match(await page.textContent("aside h1"), new RegExp(`\\(${variant}\\)`));
    assert.equal((await page.textContent(".promises"))[0], sign);
    await done(page, () => page.goBack());
    await button(page, `Watch ${variant}`).waitFor();
    assert.match(await verdict(page), /Broken/);
  }
});

onPage("a demonstrated failure is never shown as a pass", async (page) => {
  assert.equal(await page.locator("[name=bug] option:checked").textContent(), "Has the bug quorum-half");
  for (const view of ["Run", "Find a bug"]) {
    assert.equal((await pressed(page, view)).code, 0);
    assert.match(await verdict(page), /^! Fails as expected/);
    assert.ok(await page.isHidden(".result > .notice"));
  }
}, { hash: "#example=consensus/split-brain" });

onPage("the control run has its own file, and Back shows the search again", async (page, folder) => {
  const found = await verdict(page);
  await pressed(page, "Watch it");
  await pressed(page, "Go to the moment");
  assert.match(await page.textContent(".caption.broken"), /violation of/);
  await pressed(page, "Watch without the bug");
  assert.equal((await page.textContent(".promises"))[0], "✓");

  await pressed(page, "Run");
  await saved(page, button(page, "Save this run"), folder);
  const [, ...words] = (await (await report(page)).textContent(".reproduce code")).split(" ");
  assert.equal(installed(folder, ...words).status, 0);

  await done(page, () => page.evaluate(() => history.go(-3)));
  await button(page, "Watch it").waitFor();
  assert.equal(await verdict(page), found);
}, { hash: "#example=bully/swarm&view=find&bug=bully-recover-silently" });

onPage("the keyboard reaches a failure, and keeps its focus", async (page) => {
  const focused = () => page.evaluate(() => document.activeElement.textContent);
  await button(page, "Find a bug").focus();
  await done(page, () => press(page, "Enter"));
  assert.equal(await focused(), "Find a bug");
  await page.focus(".cards button");
  await done(page, () => press(page, "Enter"));
  assert.equal(await focused(), "Watch it");
  await done(page, () => press(page, "Enter"));
  assert.equal(await page.locator(".narration :focus").count(), 1);

  await pressed(page, "Run");
  await pressed(page, "Edit");
  await edited(page, SMALL);
  await done(page, () => press(page, "Control+Enter"));
  assert.match(await verdict(page), /Holds/);
}, { hash: "#lesson=bully" });

onPage("errors stand at their lines", async (page) => {
  await editor(page).fill(`${SMALL}faults = [\n  { at = "1s", crahs = "n1" },\n]\n`);
  await button(page, "Line 7").click();
  assert.match(await page.textContent(".lines .wrong"), /crahs/);
  assert.match(await page.textContent(".problems"), /crash/);
  assert.ok(await editor(page).evaluate((field) => field.value.slice(field.selectionStart).startsWith("crahs")));
  assert.equal((await pressed(page, "Run")).code, 2);
  assert.match(await page.textContent(".result .output"), /crahs/);
  await editor(page).fill(SMALL);
  await page.locator(".problems li").waitFor({ state: "detached" });
});

onPage("a released link opens the editor with its seed and bug, and the browser keeps the user's text", async (page) => {
  assert.deepEqual([await editor(page).inputValue(), await page.inputValue("[name=bug]")], [`${SMALL}# für 中\n`, "quorum-half"]);
  assert.match(await page.textContent("aside header"), /seed 9007199254740993, with the planted bug quorum-half/);

  await edited(page, SMALL);
  await done(page, () => page.reload());
  assert.equal(await editor(page).inputValue(), SMALL);
  await example(page, "first");
  await chosen(page, "example", "draft=0");
  assert.equal(await editor(page).inputValue(), SMALL);
}, { hash: link(`${SMALL}# für 中\n`, "&seed=9007199254740993&bug=quorum-half") });

/** The texts that the list of examples offers under "Your drafts", and the text of the editor. */
async function reachable(page) {
  const texts = [await editor(page).inputValue()];
  const drafts = await page.locator("[label='Your drafts'] option").count();

  for (let i = 0; i < drafts; i++) {
    await chosen(page, "example", `draft=${i}`);
    texts.push(await editor(page).inputValue());
    await wentBack(page);
  }
  return texts;
}

/** The page handles the new address before this listener, so it is busy by then. */
function wentBack(page) {
  return done(page, () => page.evaluate(() => new Promise((resolve) => {
    addEventListener("hashchange", () => resolve(), { once: true });
    history.back();
  })));
}

/** Does something to the watched run, and waits for the new run. */
async function changedRun(page, action) {
  const was = await page.evaluate(() => window.splitbrain.runs());
  await action();
  await page.waitForFunction((was) => window.splitbrain.runs() > was && window.splitbrain.isIdle(), was);
}

async function crashed(page, node, time = 5e8) {
  await page.evaluate((time) => window.splitbrain.goTo(time), time);
  await page.focus(".narration .main");
  await changedRun(page, () => press(page, String(node), "c"));
}

async function requested(page, request) {
  await button(page, "Send a request").click();
  await page.fill("[name=request]", request);
  await changedRun(page, () => button(page, "Send").click());
}

async function openTab(page, hash) {
  const tab = await page.context().newPage();
  tab.on("pageerror", (error) => page.faults.push(error.message));
  await tab.goto(page.url().split("#")[0] + hash);
  await idle(tab);
  return tab;
}

onPage("no sequence of edits, clicks, reloads, Back and tabs loses a text", async (first) => {
  const below = drawn(Number(process.env.SPLITBRAIN_SEED ?? 1));
  const tabs = [first, await openTab(first, "#edit")];
  const marks = [];

  const type = async (page) => {
    marks.push(`# mark ${marks.length}.`);
    await editor(page).press("Control+End");
    await done(page, () => page.keyboard.insertText(`\n${marks.at(-1)}\n`));
  };
  const file = { name: "small.toml", mimeType: "text/plain", buffer: Buffer.from(SMALL) };
  const actions = [
    type,
    type,
    type,
    (page) => crashed(page, 1 + below(3), (1 + below(900)) * 1e6),
    (page) => done(page, () => page.reload()),
    async (page) => (await page.evaluate(() => navigation.canGoBack)) && wentBack(page),
    (page) => chosen(page, "example", ["lesson=elect", "example=first"][below(2)]),
    (page) => done(page, () => page.setInputFiles("[type=file]", file)),
  ];

  for (let step = 0; step < 30; step++) {
    const page = tabs[below(2)];
    await page.bringToFront();
    await actions[below(actions.length)](page);
  }

  // A new tab has no history, so only what the browser has stored counts.
  const texts = (await reachable(await openTab(first, "#lesson=elect"))).join("");
  assert.ok(marks.length > 5);
  assert.deepEqual(marks.filter((mark) => !texts.includes(mark)), []);
});

onPage("the draft of version 1.0 opens, and typing in a lesson keeps it", async (page) => {
  await page.evaluate((text) => localStorage.setItem("splitbrain.playground/1", JSON.stringify({ text, seed: "", bug: "" })), SMALL);
  await done(page, () => page.reload());
  assert.equal(await editor(page).inputValue(), SMALL);

  await chosen(page, "example", "lesson=elect");
  await done(page, () => editor(page).pressSequentially("# a"));
  assert.deepEqual((await reachable(page)).slice(1), [SMALL]);
});

const COMMENTED = `# My cluster [one]\n${SMALL.replace("seeds = 2", "seeds = 7   # enough")}`;
const LAYOUTS = {
  "no faults": COMMENTED,
  "a list on one line": `${COMMENTED}faults = [{ at = "1s", pause = "n3", for = "100ms" }] # ]\nclients = { count = 3 }`,
  "a list of lines": `${COMMENTED}faults = [\n  { at = "1s..1500ms", cut = 'leader | rest' }, # first\n  # { at = "2s" },\n]\nclients.count = 2\n`,
  headings: `${COMMENTED}\n[[faults]]\nat = "100ms" # often\nevery = "700ms"\npause = "n3"\nfor = "50ms"\n\n[clients] # few\nthink = "50ms"\n`,
};

for (const [name, text] of Object.entries(LAYOUTS)) {
  onPage(`clicks only add to a text with ${name}, which then gives the watched run`, async (page) => {
    await crashed(page, 2);
    const clicked = await editor(page).inputValue();
    let same = 0;
    while (same < text.length && text[same] === clicked[same]) same++;
    assert.ok(clicked.endsWith(text.slice(same)) && clicked.includes('crash = "n2"'), clicked);

    await changedRun(page, () => press(page, "m", "Enter", "Enter"));
    await requested(page, "put x 5");
    const [asked, watched] = [await editor(page).inputValue(), await digest(page)];
    assert.ok(asked.startsWith(COMMENTED) && asked.includes("put x 5"), asked);
    await edited(page, `${asked}\n`);
    assert.equal(await digest(page), watched);
  }, { hash: link(text) });
}

onPage("a click that does not fit into the text shows the watched run, and Undo restores the text", async (page) => {
  const text = await editor(page).inputValue();
  await crashed(page, 2);
  assert.match(await editor(page).inputValue(), /^# Your changes would give another run[^]*pause = "n1"[^]*crash = "n2"/);
  await changedRun(page, () => button(page, "Undo").click());
  assert.equal(await editor(page).inputValue(), text);
}, { hash: link(`${COMMENTED}variants.a.faults = [{ at = "100ms", pause = "n1" }]\nvariants.b.faults = []\n`) });

onPage("Undo works after Run, and the saved scenario has the planted bug", async (page, folder) => {
  await crashed(page, 2);
  await pressed(page, "Run");
  await pressed(page, "Watch");
  assert.equal(await button(page, "Undo").getAttribute("aria-disabled"), "false");
  await changedRun(page, () => button(page, "Undo").click());
  assert.equal(await editor(page).inputValue(), COMMENTED);

  const path = await saved(page, button(page.locator(".panel"), "Save"), folder);
  assert.equal(readFileSync(path, "utf8"), `${COMMENTED}raft.bugs = ["quorum-half"]\n`);
}, { hash: link(COMMENTED, "&bug=quorum-half") });

onPage("the editor is still open after a reload", async (page) => {
  await edited(page, SMALL);
  await done(page, () => page.reload());
  assert.ok(await editor(page).isVisible());
});

onPage("a failure that is opened during a comparison shows its own verdict", async (page) => {
  const failure = 'protocol = "bully"\nnodes = 2\nduration = "100ms"\nseed = 302\nbully.bugs = ["bully-recover-silently"]\nclients.count = 0\nfaults = [{ at = "100ms", crash = "n2" }]';
  await done(page, () => page.setInputFiles("[type=file]", { name: "failure.toml", mimeType: "text/plain", buffer: Buffer.from(`title = "Failure"\n${failure}`) }));
  assert.equal(await page.textContent(".tabs [aria-current=true]"), "Run");
  assert.match(await verdict(page), /Broken/);
  await button(page, "Watch it").waitFor();
}, { hash: link(SMALL, "&view=compare") });

onPage("a link has the result of a typed command", async (page) => {
  for (const line of ["run scenario.toml --seeds 3 --report mine.html", "run scenario.toml --seeds 4"]) {
    assert.equal((await typed(page, line)).code, 0);
    await button(page, "Share").click();
    await page.waitForFunction(() => document.querySelector('[aria-label="The link"]')?.value === location.href);
    const other = await openTab(page, new URL(await page.getByLabel("The link").inputValue()).hash);
    assert.deepEqual([await verdict(other), await other.inputValue("[name=command]")], [await verdict(page), line]);
    await other.close();
  }

  await pressed(page, "Run");
  assert.match(await verdict(page), /all 2 runs/);
}, { hash: link(SMALL) });

onPage("a run is marked as outdated while its scenario has an error", async (page) => {
  const notice = page.getByText("This run is of the earlier version");
  await edited(page, `${SMALL}wrong`);
  assert.deepEqual([await notice.isVisible(), await page.locator(".live[inert]").count()], [true, 1]);
  await edited(page, SMALL);
  assert.deepEqual([await notice.isVisible(), await page.locator(".live[inert]").count()], [false, 0]);
}, { hash: link(SMALL) });

onPage("a stopped search lists the failures that it has found", async (page) => {
  await page.locator(".files li", { hasText: ".json" }).first().waitFor({ state: "attached" });
  await page.locator(".result .progress").getByText(/\d failed/).waitFor();
  await pressed(page, "Stop");
  assert.match(await verdict(page), /^Stopped after [\d,]+ of 1,000,000 runs, [\d,]+ failed\./);
  assert.equal((await done(page, () => button(page.locator(".found"), "Replay").first().click())).code, 1);
  await button(page, "Watch it").waitFor();
}, { hash: "#example=bully/swarm&view=find&bug=bully-recover-silently&seeds=1000000", isEndless: true });

onPage("a watched run that is stopped is not called an error", async (page) => {
  await pressed(page, "Stop");
  assert.equal(await verdict(page), "The run was stopped.");
}, { hash: link(SMALL.replace('"2s"', '"600s"').replace("nodes = 3", "nodes = 51")), isEndless: true });

onPage("a report has the colours of the playground", async (page) => {
  await button(page, "Light or dark").click();
  await pressed(page, "Run");
  const frame = await report(page);
  await frame.waitForSelector("[data-theme=dark]", { timeout: 10_000 });
  await button(page, "Light or dark").click();
  await frame.waitForSelector("[data-theme=light]");
}, { hash: link(SMALL) });

const MARKUP = "<img src=x onerror=alert(1)></script><b id=planted>";
onPage("markup in a link stays text", async (page) => {
  assert.ok((await page.textContent(".result .output")).includes(MARKUP));
  await entered(page, "seed", "");
  assert.ok((await page.textContent("aside h1")).includes(MARKUP));
  assert.equal(await page.locator("#planted, img").count(), 0);

  assert.ok((await pressed(page, "Run")).text.includes(MARKUP));
  const frame = await report(page);
  await frame.getByText(MARKUP).first().waitFor();
  assert.equal(await frame.locator("#planted, img").count() + await page.locator("#planted, img").count(), 0);
}, { hash: link(SMALL.replace("Small", MARKUP), ["seed", "bug", "rival", "side"].map((name) => `&${name}=${encodeURIComponent(MARKUP)}`).join("")) });

onPage("a damaged or huge link is refused, and the text stays", async (page) => {
  const text = await editor(page).inputValue();
  for (const [hash, words] of [[link(SMALL).slice(0, -9), "damaged"], [link("#".repeat(50e6)), "link has more than"], ["#lesson=unknown", "no lesson called"]]) {
    await page.evaluate((hash) => (location.hash = hash), hash);
    await page.getByText(words).waitFor();
    assert.equal(await editor(page).inputValue(), text);
  }
});

onPage("an endless scenario shows its progress, and can be stopped", async (page) => {
  const [long, many] = [SMALL.replace('"2s"', '"20h"'), SMALL.replace("seeds = 2", "seeds = 10000000")];
  for (const [endless, name, progress] of [[long, "Run", /for [2-9] s/], [many, "Find a bug", /of 10,000,000 runs/]]) {
    await edited(page, endless);
    await button(page, name).click();
    await page.locator(".result .progress").getByText(progress).waitFor();
    assert.equal((await pressed(page, "Stop")).code, null);
    assert.match(await verdict(page), /^Stopped/);
  }
  await edited(page, SMALL);
  assert.equal((await pressed(page, "Run")).code, 0);
  await editor(page).fill(`${SMALL}# changed`);
  await page.getByText("This result is for the earlier version").waitFor();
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
    await edited(page, SMALL.replace("raft", protocol));
    await refused(pressed(page, "Run"));
  }
});

onPage("it opens files as people save them", async (page) => {
  const sites = `${SMALL}network = { sites = ["west", "east"], round-trips = "trips.csv" }\n`;
  const files = [
    { name: "Mine.TOML", mimeType: "text/plain", buffer: Buffer.from(`\ufeff${sites.replaceAll("\n", "\r\n")}`, "utf16le") },
    { name: "trips.csv", mimeType: "text/csv", buffer: Buffer.from("from;west;east\r\nwest;;6,5\r\neast;7;\r\n") },
  ];
  await done(page, () => page.setInputFiles("[type=file]", files));
  assert.equal(await editor(page).inputValue(), sites);
  assert.equal((await pressed(page, "Run")).code, 0);

  // A table in Markdown does not replace the scenario.
  const table = Buffer.from("| from | west | east |\n|---|---|---|\n| west | | 6 |\n| east | 7 | |\n");
  const scenario = Buffer.from(sites.replace("trips.csv", "trips.md"));
  const further = [{ name: "mine.toml", mimeType: "text/plain", buffer: scenario }, { name: "trips.md", mimeType: "text/markdown", buffer: table }];
  await done(page, () => page.setInputFiles("[type=file]", further));
  assert.equal(await editor(page).inputValue(), scenario.toString());
  assert.equal((await pressed(page, "Run")).code, 0);
});

onPage("each command of its manual works", async (page) => {
  for (const line of await page.locator(".manual .commands button").allTextContents()) {
    await pressed(page, "Manual");
    assert.equal((await pressed(page, line)).code, 0, line);
    assert.ok(await page.isVisible(".folds .output"));
  }
});

for (const options of [{}, { colorScheme: "dark" }, SCREENS[2]]) {
  onPage(`it is accessible with ${JSON.stringify(options)}`, async (page) => {
    const check = async () => {
      await frames(page);
      assert.deepEqual(await complaints(page), []);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    };

    await check();
    await pressed(page, "Find a bug");
    await check();
    await done(page, () => page.click(".cards button"));
    await check();
    await done(page, () => button(page.locator(".tools"), "Edit").click());
    await edited(page, `${SMALL}wrong = "text" # comment`);
    await check();
    await pressed(page, "Install");
    await check();
  }, options);
}
