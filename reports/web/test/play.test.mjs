// The live page on the real engine: `SPLITBRAIN_COMMAND` is the command that is tested.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, afterEach, before, describe, test } from "node:test";
import { assertInSight, Browser, complaints, drawn, frames, press, SCREENS } from "./browser.mjs";

const command = process.env.SPLITBRAIN_COMMAND;
const ROUNDS = Number(process.env.SPLITBRAIN_ROUNDS ?? 5);

describe("the live page", { skip: command === undefined && "SPLITBRAIN_COMMAND is not set" }, () => {
  let browser;
  let address;
  const playing = [];
  const folder = mkdtempSync(join(tmpdir(), "play-"));

  /** Starts the command and returns the address of its page. */
  async function play(...scenario) {
    const stdio = ["ignore", "pipe", "inherit"];
    const started = spawn(resolve(command), ["play", "--no-open", "--quiet", ...scenario], { cwd: folder, stdio });
    playing.push(started);
    for await (const line of createInterface(started.stdout)) return /http:\S+/.exec(line)[0];
  }

  before(async () => {
    browser = await Browser.launch();
    address = await play();
  });
  // A live page asks for frames as long as it is open, which slows down all later tests.
  afterEach(() => browser.closePages());
  after(async () => {
    for (const command of playing) command.kill();
    await browser.close();
    rmSync(folder, { recursive: true });
  });

  const open = (options, lesson = "") => browser.visit(`${address}${lesson}`, options);
  const goTo = async (page, time) => {
    await page.evaluate((time) => window.splitbrain.goTo(time), time);
    await frames(page);
  };
  const digest = (page) => page.evaluate(() => window.splitbrain.digest());
  const runs = (page) => page.evaluate(() => window.splitbrain.runs());
  const stops = (page) => page.evaluate(() => window.splitbrain.stops());
  const changed = (page, was) => page.waitForFunction((was) => window.splitbrain.runs() > was, was);
  /** The states of the nodes and the messages on their way. */
  const seen = async (page) => `${await page.textContent(".states")} ${await page.textContent(".traffic")}`;
  const leaders = (page) => page.$$eval(".node.leader", (nodes) => nodes.map((node) => node.dataset.node));
  const isFine = (page) => {
    assert.deepEqual(page.faults, []);
    assert.deepEqual(page.asked.filter((url) => url !== address && url !== `${address}run`), []);
  };

  const texts = (page, selector) => page.locator(selector).allTextContents();
  /** Goes through the run in steps until an element appears. */
  const seek = async (page, selector, from, step) => {
    for (let i = 0; i < 400 && (await page.locator(selector).count()) === 0; i++) await goTo(page, from + i * step);
  };
  const report = (scenario) => {
    execFileSync(resolve(command), ["run", scenario, "--seed", "0", "--quiet", "--report", "report.html"], { cwd: folder, stdio: "ignore" });
    return browser.open(join(folder, "report.html"));
  };
  const isClean = async (page) => assert.deepEqual([...page.faults, ...(await complaints(page))], []);
  /** Clicks the heat map at a part of its width. */
  const clickHeat = async (page, part) => {
    const heat = page.locator("#spread canvas").first();
    await heat.click({ position: { x: (await heat.boundingBox()).width * part, y: 40 } });
    await frames(page);
  };

  const LAPTOP = { width: 1366, height: 768 };

  for (const lesson of ["elect", "minority", "chosen-stays", "pbft-liar", "bully", "ring", "two-phase-blocks", "saga-undo"]) {
    test(`the state of all nodes is visible on a laptop in the lesson ${lesson}`, async () => {
      const page = await open(LAPTOP, `#lesson=${lesson}`);
      await goTo(page, 1e12);
      const end = await page.evaluate(() => window.splitbrain.time());
      for (let i = 0; i <= 8; i++) {
        await goTo(page, (end * i) / 8);
        const [state, controls] = [await page.locator(".logs:visible, .states:visible").first().boundingBox(), await page.locator("div.time").boundingBox()];
        assert.ok(state.y >= 0 && state.y + state.height <= Math.min(controls.y, LAPTOP.height), `at ${i}/8`);
        assert.ok(state.x + state.width <= LAPTOP.width);
      }
      await page.close();
    });
  }

  for (const size of SCREENS) {
    test(`the caption, the cluster and Continue are visible together at ${size.width} x ${size.height}`, async () => {
      for (const lesson of ["minority", "rival-proposers", "pbft-liar", "two-phase-blocks", "saga-undo", "expired-lock"]) {
        const page = await open(size, `#lesson=${lesson}`);
        for (const time of await stops(page)) {
          await goTo(page, time);
          await assertInSight(page, ".caption", ".narration .main", ".stage .node");
        }
        await page.context().close();
      }
    });
  }

  test("Continue takes about two seconds however far the next caption is, and keeps the focus", async () => {
    const page = await open({}, "#lesson=two-phase-blocks");
    const times = await stops(page);
    await page.clock.install();
    await page.clock.pauseAt(Date.now() + 60_000);
    await page.focus(".narration .main");

    for (const time of times) {
      await page.keyboard.press("Enter");
      await page.clock.runFor(1000);
      assert.ok(await page.evaluate(() => window.splitbrain.isPlaying()));
      await page.clock.runFor(2000);
      assert.equal(await page.evaluate(() => window.splitbrain.time()), time);
    }
  });

  test("the drawing shows what the caption says", async () => {
    const at = async (lesson, caption) => {
      const page = await open(LAPTOP, `#lesson=${lesson}`);
      await goTo(page, (await stops(page))[caption - 1]);
      return page;
    };

    const blocked = await at("two-phase-blocks", 4);
    assert.deepEqual(await labels(blocked, ".node.blocked"), ["n2, in doubt, holds locks", "n4, in doubt, holds locks"]);
    assert.deepEqual(await texts(blocked, ".arrow text"), ["inquiry: lost"]);

    await goTo(blocked, 0);
    assert.deepEqual(await texts(blocked, ".arrow text"), []);
    assert.deepEqual(new Set(await texts(await at("elect", 3), ".arrow text")), new Set(["request-vote"]));

    const lying = await at("pbft-liar", 2);
    assert.deepEqual(await labels(lying, ".node.lies"), ["n1, primary, Byzantine"]);
    assert.deepEqual((await texts(lying, ".arrow text")).map((name) => name.at(-1)).sort().join("").replace("AAB", "ABB"), "ABB");

    const saga = await at("saga-undo", 4);
    assert.deepEqual(await texts(saga, ".node:not(.leader) .role"), ["✓ 1.1: step 1 done", "↩ 1.1: step 2 undone", "✗ 1.1: step 3 refused", ""]);

    // The old leader has an entry of term 1 in a column in which the others have one of term 2.
    const logs = await at("log-repair", 3);
    const rows = await logs.$$eval(".logs tbody tr", (all) => all.map((row) => [...row.querySelectorAll("td")].map((cell) => cell.textContent)));
    assert.ok(rows[0].some((_, column) => ["1", "2"].every((term) => rows.some((row) => row[column] === term))), JSON.stringify(rows));
  });

  test("after a click, the captions of a lesson give way to those of the run", async () => {
    const page = await open({}, "#lesson=bully");
    await goTo(page, 0.5e9);
    await choose(page, '[data-node="0"]', "Pause");
    await goTo(page, 1e9);
    assert.match(await page.textContent(".caption"), /^fault 1: n5 crashes/);
  });

  test("a node of PBFT can lie, and a request can go to a chosen node", async () => {
    const page = await open({}, "#lesson=pbft-liar");
    assert.equal(await page.locator(".lessons option[value^='#lesson']").first().getAttribute("value"), "#lesson=pbft-liar");
    await page.selectOption(".lessons", "#cluster=pbft");
    await page.getByRole("heading", { name: "your own faults" }).waitFor();
    await choose(page, '[data-node="1"]', "Make it Byzantine");
    await goTo(page, 1e9);
    assert.deepEqual(await labels(page, ".node.lies"), ["n2, Byzantine"]);

    const was = await runs(page);
    await press(page, "a");
    await page.selectOption("[name=receiver]", { label: "n3" });
    await page.click(".ask .main");
    await changed(page, was);
    assert.match(await page.evaluate(() => window.splitbrain.scenario()), /@ n3/);
    await isClean(page);
  });

  test("a run with too many Byzantine nodes gets no tick", async () => {
    const page = await open(LAPTOP, "#lesson=pbft-liar");
    await choose(page, '[data-node="1"]', "Make it Byzantine");

    await page.getByText(/^No check has failed, but .* promised, because .*Byzantine/).waitFor();
  });

  test("a failure that is not promised gets no tick, and a way to its moment", async () => {
    const page = await browser.visit(await play("expired-lock"), LAPTOP);

    await page.waitForSelector(".promises.broken");
    assert.match(await page.textContent(".promises"), /^✗ mutual-exclusion failed, but it is not promised here; .* because /);
    assert.ok(await page.isVisible(".promises button"));
  });

  test("the keys that the menu of a node shows work while it is open", async () => {
    const page = await open(LAPTOP);
    const was = await runs(page);
    await page.click('[data-node="1"]');
    await press(page, "c");
    await changed(page, was);

    assert.match(await page.evaluate(() => window.splitbrain.scenario()), /crash = .*n2/);
    assert.ok(await page.isHidden(".menu"));
  });

  test("the time axis keeps the size of its letters when it gets less room", async () => {
    const page = await open(LAPTOP);
    await page.$eval(".axis", (axis) => (axis.style.width = "400px"));

    await page.waitForFunction(() => document.querySelector(".axis").viewBox.baseVal.width === 400);
    isFine(page);
  });

  test("the services of a saga have names", async () => {
    const page = await open(LAPTOP, "#lesson=saga-undo");
    for (const part of [".stage", ".states"]) assert.match((await texts(page, `${part} .given`)).join(), /^orchestrator,order.*,shipping$/);
  });

  test("a ring has only the links to successors, and a line through it is a partition", async () => {
    const page = await open(LAPTOP, "#lesson=ring");
    const drawn = (links) => page.$$eval(links, (all) => all.filter((link) => getComputedStyle(link).display !== "none").length);
    assert.equal(await drawn(".stage .link"), 5);
    assert.equal(await page.locator(".stage .successor").count(), 5);
    const { x, y, width, height } = await page.locator(".stage").boundingBox();
    const was = await runs(page);
    await page.mouse.move(x + 5, y + height * 0.6);
    await page.mouse.down();
    await page.mouse.move(x + width - 5, y + height * 0.6);
    await page.mouse.up();
    await changed(page, was);
    await goTo(page, 0.3e9);
    assert.equal(await drawn(".stage .link.cut"), 2 * 3);
    await page.close();
  });

  test("a lock has two holders while the first one is paused", async () => {
    const page = await browser.visit(await play("locks/expiry-pause"));
    assert.match(await page.textContent(".locks"), /no holder/);
    await seek(page, ".locks .several", 35e9, 11e6);
    const holders = await texts(page, ".holder");
    assert.equal(holders.length, 2);
    assert.match(holders[0], /^c\d, token \d+, since .*, paused$/);
    assert.doesNotMatch(holders[1], /paused/);
    await isClean(page);
  });

  /** Opens the menu of a node or client, and chooses an item. */
  const choose = async (page, target, item) => {
    const was = await runs(page);
    await page.click(target);
    await page.click(`.menu button:has-text("${item}") >> nth=0`);
    await changed(page, was);
  };
  const labels = (page, selector) => page.$$eval(selector, (all) => all.map((one) => one.getAttribute("aria-label")));
  const rows = async (page, node) => texts(page, `.states tr:nth-child(${node}) .pair`);
  /** When the first fault of the run starts. */
  const pausedAt = async (page) => parseFloat(await page.textContent(".acts .link")) * 1e9;
  /** Jumps to the next text of the lesson. */
  const nextText = async (page, number) => {
    if (!(await page.textContent(".place")).startsWith(`${number} of `)) await page.dblclick(".narration .main");
    await page.waitForFunction((number) => document.querySelector(".place").textContent.startsWith(`${number} of `), number);
  };

  test("workers show their lock and its time left, and the database its writes", async () => {
    const address = await play("expired-lock");
    for (const options of [{}, { colorScheme: "dark" }, { width: 390, height: 844 }]) {
      const page = await browser.visit(address, options);
      const paused = await pausedAt(page);
      await goTo(page, paused + 3e9);
      const [holder] = await labels(page, ".card.holds");
      assert.match(holder, /^c[12], worker, paused, lock 1, token 2, [67]\.\d+s left$/);
      assert.match((await rows(page, 1)).join("\n"), new RegExp(`^lock\\S* ${holder.slice(0, 2)} \\(lease \\d, created at revision 2\\)$`, "m"));
      await seek(page, ".card.shares", paused + 9e9, 2e8);
      assert.equal(await page.locator(".card.shares").count(), 2);
      await goTo(page, paused + 12.9e9);
      assert.match((await labels(page, ".card.expired"))[0], /token 2, expired [\d.]+s ago$/);
      assert.doesNotMatch(await page.textContent(".asked"), /expire lease/);
      await goTo(page, paused + 13.1e9);
      assert.deepEqual(await labels(page, ".card.refuses"), ["c3, database, 1 accepted, 1 refused, ✗ refused token 2"]);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      await isClean(page);
      await page.context().close();
    }
  });

  test("a click pauses a worker or crashes it, and its lock stays in the store", async () => {
    const page = await browser.visit(await play("locks/expiry-pause"));
    await seek(page, ".card.holds", 1e9, 1e8);
    const time = await page.evaluate(() => window.splitbrain.time());
    const holder = `[data-node="${await page.getAttribute(".card.holds", "data-node")}"]`;
    await choose(page, holder, "Pause");
    await goTo(page, time + 2e9);
    assert.match(await page.getAttribute(holder, "aria-label"), /paused, lock 1, token \d+, 2\d(\.\d)?s left/);
    await choose(page, holder, "Crash");
    await goTo(page, time + 3e9);
    assert.match(await page.getAttribute(holder, "aria-label"), /^c\d, worker, crashed$/);
    assert.match(await page.textContent(".locks"), /no holder/);
    assert.match((await rows(page, 1))[0], /^lock/);
    await choose(page, holder, "Restart");
    await goTo(page, time + 4e9);
    assert.match(await page.getAttribute(holder, "aria-label"), /^c\d, worker, no lock/);
    await isClean(page);
  });

  test("a click crashes a client, and restarts it", async () => {
    const page = await open();
    const client = '[data-node="5"]';
    await goTo(page, 1e9);
    await choose(page, client, "Crash");
    await goTo(page, 2e9);
    assert.equal(await page.getAttribute(client, "aria-label"), "c1, client, crashed");
    assert.match(await page.evaluate(() => window.splitbrain.scenario()), /crash = "c1"/);
    await choose(page, client, "Restart");
    await goTo(page, 3e9);
    assert.equal(await page.getAttribute(client, "aria-label"), "c1, client");
    assert.ok(await page.isHidden(".notice"));
    await isClean(page);
  });

  test("the page says if a client cannot crash", async () => {
    const page = await browser.visit(await play("saga-undo"));
    await choose(page, ".client[data-node] >> nth=0", "Crash");
    assert.match(await page.textContent(".notice"), /crash has no effect: .*cannot crash/);
  });

  test("stores are keys and values, without debug text", async () => {
    for (const [protocol, pair] of [
      ["etcd", /^lock c\d \(lease \d+/],
      ["zookeeper", /^\/lock\/\S+ .*ephemeral, session \d+\)$/],
      ["redis", /^lock c\d\.\d+ \(expiry 30s\)$/],
      ["consul", /^c\d passing \(on n\d\)$/],
    ]) {
      writeFileSync(join(folder, "store.toml"), `title = "A store"\nprotocol = "${protocol}"\nnodes = 3\nduration = "4s"\n[clients]\ncount = 3\nload = "lock"\n`);
      const page = await browser.visit(await play("store.toml"));
      const { pairs, all } = await page.evaluate(() => {
        const found = { pairs: new Set(), all: new Set() };
        for (let time = 0; time < 4e9; time += 7e6) {
          window.splitbrain.goTo(time);
          document.querySelectorAll(".pair").forEach((one) => found.pairs.add(one.textContent));
          document.querySelectorAll(".states td, .step, .asked li, .caption").forEach((one) => found.all.add(one.textContent));
        }
        return { pairs: [...found.pairs], all: [...found.all] };
      });
      assert.ok(pairs.some((one) => pair.test(one)), `${protocol}: ${pairs.slice(0, 20)}`);
      assert.deepEqual(all.filter((text) => /[A-Z]\w*( \{ |\()/.test(text)).slice(0, 3), [], protocol);
      await page.context().close();
    }
  });

  test("the speed follows the scenario", async () => {
    const speed = async (address) => (await browser.visit(address)).textContent(".controls output");
    assert.equal(await speed(address), "1 s shows 50ms");
    assert.equal(await speed(await play("locks/expiry-pause")), "1 s shows 2s");
  });

  test("the lessons on a lock, a stale read and a suspicion show what their texts say", async () => {
    const checks = {
      "expired-lock": {
        3: async (page) => assert.equal(await page.locator(".card.shares").count(), 2),
        6: async (page) => assert.equal(await page.locator(".card.refuses").count(), 1),
      },
      "stale-read": {
        4: async (page) => {
          assert.deepEqual((await texts(page, ".states .value")).map((value) => value[0]), ["2", "2", "1"]);
          assert.match((await texts(page, ".asked li"))[2], /get x → 1/);
        },
        5: async (page) => assert.match((await rows(page, 3))[0], /^x 2/),
      },
      "false-suspicion": {
        3: async (page) => assert.deepEqual(await texts(page, ".pair.warning"), ["n3 suspect"]),
        5: async (page) => assert.deepEqual(await texts(page, ".pair.warning"), []),
      },
    };
    for (const [lesson, atText] of Object.entries(checks)) {
      const page = await open({}, `#lesson=${lesson}`);
      for (let number = 1; number <= Math.max(...Object.keys(atText)); number++) {
        await nextText(page, number);
        await atText[number]?.(page);
      }
      await isClean(page);
      await page.context().close();
    }
  });

  test("messages carry their clocks, and concurrent writes become siblings", async () => {
    const page = await browser.visit(await play("crdt/siblings"));
    await goTo(page, 1.9e9);
    assert.deepEqual(await texts(page, ".values strong"), ["n2 n3", "n1"]);
    assert.deepEqual(await texts(page, ".sibling"), []);
    await goTo(page, 3e9);
    assert.deepEqual(await texts(page, ".sibling"), ["2", "3"]);
    await seek(page, ".stamp", 3e9, 2e6);
    assert.match(await page.textContent(".stamp"), /^\[\d,\d,\d\]$/);
    await isClean(page);
  });

  test("the report of a run shows clocks and siblings, too", async () => {
    const page = await report("crdt/siblings");
    await clickHeat(page, 0.8);
    assert.deepEqual(await texts(page, ".sibling"), ["2", "3"]);
    await page.click(".axes :text('By time')");
    await page.evaluate(() => {
      window.written = [];
      CanvasRenderingContext2D.prototype.strokeText = (text) => window.written.push(text);
    });
    await press(page, "+", "+", "+", "+");
    assert.match(await page.evaluate(() => window.written.join()), /digest \[\d,\d,\d\]/);
    await isClean(page);
  });

  test("thousands of nodes are a map, on which a click crashes one", async () => {
    const page = await browser.visit(await play("gossip/partition"));
    await goTo(page, 0.7e9);
    assert.deepEqual(await texts(page, ".values bdi"), ["heard", "no value"]);
    const was = await runs(page);
    await page.click(".map > canvas", { position: { x: 13, y: 4 } });
    await page.click(".menu button");
    await changed(page, was);
    await goTo(page, 0.8e9);
    assert.equal((await texts(page, ".values li")).at(-1), "n2down");
    await isClean(page);
  });

  test("the heat map of thousands of nodes fills up", async () => {
    const page = await report("gossip/partition");
    assert.equal((await texts(page, ".values strong"))[0], "n1");
    const [early, cut, healed] = await page.$eval("#spread canvas", (canvas) =>
      [0.03, 0.66, 0.98].map((part) => {
        const { data } = canvas.getContext("2d").getImageData(canvas.width * part, 30, 1, 180);
        return data.reduce((sum, value, i) => sum + (i % 4 === 3 ? value : 0), 0) / 180 / 255;
      }),
    );
    assert.ok(early < 0.05 && cut > 0.3 && cut < 0.6 && healed > 0.95, `${early} ${cut} ${healed}`);
    await isClean(page);
  });

  test("a long run has the states of any moment, and a click changes it there", async () => {
    const text = 'title = "Long"\nprotocol = "raft"\nnodes = 5\nduration = "150s"\nclients = { count = 3, think = "50ms..150ms" }\n';
    writeFileSync(join(folder, "long.toml"), text);
    const page = await browser.visit(await play("long.toml"));
    const hasSteps = () => page.waitForFunction(() => window.splitbrain.hasSteps());
    await goTo(page, 2e9);
    const early = await seen(page);

    // The first answer lacks the late steps.
    assert.equal(await page.evaluate(() => (window.splitbrain.goTo(140e9), window.splitbrain.hasSteps())), false);
    await hasSteps();
    const late = await seen(page);
    assert.notEqual(late, early);
    assert.equal(late.match(/term \d/g).length, 5);

    const [[leader], was] = [await leaders(page), await runs(page)];
    await page.keyboard.press(String(Number(leader) + 1));
    await page.keyboard.press("c");
    await changed(page, was);
    await goTo(page, 143e9);
    await hasSteps();
    const [next] = await leaders(page);
    assert.ok(next !== undefined && next !== leader);

    // The past is still the same.
    await goTo(page, 2e9);
    await hasSteps();
    assert.equal(await seen(page), early);
    assert.deepEqual(page.faults, []);
  });

  test("two clicks crash the leader, and the others elect a new one", async () => {
    const page = await open();
    await goTo(page, 1e9);
    const [leader] = await leaders(page);
    const [was, before] = [await runs(page), await digest(page)];
    await page.click(`[data-node="${leader}"]`);
    await page.click(".menu button");
    await changed(page, was);
    await goTo(page, 2e9);
    const now = await leaders(page);
    assert.equal(now.length, 1);
    assert.notEqual(now[0], leader);
    assert.match(await page.textContent(`[data-node="${leader}"]`), /crashed/);
    await press(page, "u");
    await page.waitForFunction((before) => window.splitbrain.digest() === before, before);
    isFine(page);
  });

  test("the saved scenario gives the same run, and no click changes the past", async () => {
    for (let round = 1; round <= ROUNDS; round++) {
      const draw = drawn(round);
      const page = await open();
      let time = 2e8;
      for (let click = 0; click < 10; click++) {
        time += draw(8e8);
        await goTo(page, time);
        const [was, past] = [await runs(page), await seen(page)];
        const key = "cpiwa"[draw(5)];
        if (key === "a") await press(page, "a", "Enter");
        else {
          await page.focus(`[data-node="${draw(5)}"]`);
          await page.keyboard.press(key);
        }
        await changed(page, was);
        await goTo(page, time);
        assert.equal(await seen(page), past);
      }
      const file = join(folder, `${round}.toml`);
      writeFileSync(file, await page.evaluate(() => window.splitbrain.scenario()));
      const [known, shown] = [digestOf(file), await digest(page)];
      assert.ok(known.startsWith(shown), `round ${round}: ${known} and ${shown}`);
      isFine(page);
      await page.context().close();
    }
  });

  test("two quick clicks add two faults", async () => {
    const page = await open();
    await goTo(page, 1e9);
    await press(page, "1", "c", "2", "c");
    await page.waitForFunction(() => window.splitbrain.scenario().split("crash =").length === 3);
    isFine(page);
  });

  test("the page stops where a promise breaks, and steps lead away from there", async () => {
    const page = await browser.visit(await play("raft/soak", "--seed", "3", "--bug", "vote-not-persisted"));
    const time = () => page.evaluate(() => window.splitbrain.time());
    await page.click(".promises button");
    const violation = await time();
    await goTo(page, violation - 5e6);
    assert.equal(await page.locator(".promises.broken").count(), 0);
    await press(page, " ");
    await page.waitForSelector(".promises.broken");
    assert.equal(await time(), violation);
    for (let step = 0, last = violation; step < 20; step++) {
      await press(page, "ArrowLeft");
      const now = await time();
      assert.ok(now < last, `step ${step}`);
      last = now;
    }
  });

  test("a lesson stops at each of its texts, and its proposal changes the run", async () => {
    const page = await open({}, "#lesson=kill-leader");
    const caption = () => page.textContent(".caption");
    const seen = [await caption()];
    for (let text = 1; text <= 5; text++) {
      await nextText(page, text);
      assert.ok((await page.textContent(".place")).includes(`${text} of 5`));
      seen.push(await caption());
    }
    assert.equal(new Set(seen).size, 6);
    await page.click(".narration button:has-text('Back')");
    assert.equal(await caption(), seen[4]);
    const before = await digest(page);
    await goTo(page, 4e9);
    await page.click(".narration a");
    await page.waitForFunction((before) => window.splitbrain.digest() !== before, before);
    assert.match(await page.evaluate(() => window.splitbrain.scenario()), /for\s+= "forever"/);
    isFine(page);
  });

  test("a message that the user loses does not arrive, and what is left out is shown beside the run", async () => {
    const page = await open();
    await goTo(page, 1e9);
    const was = await runs(page);
    // Messages are drawn anew for each frame, so the pointer aims at a place.
    const { x, y } = await page.$eval(".message.node", (drawn) => {
      const { left, top, width, height } = drawn.getBoundingClientRect();
      return { x: left + width / 2, y: top + height / 2 };
    });
    await page.mouse.click(x, y);
    await page.click(".menu button:has-text('Lose it')");
    await changed(page, was);
    assert.match(await page.evaluate(() => window.splitbrain.scenario()), /lose = true/);
    await goTo(page, 1.5e9);
    await page.click(".acts button:has-text('Compare without it')");
    await page.waitForSelector(".branch .stage");
    assert.match(await page.textContent(".branch"), /Responses to clients/);
    const both = await digest(page);
    await page.click(".branch button:has-text('Go on with this run')");
    assert.notEqual(await digest(page), both);
    assert.doesNotMatch(await page.evaluate(() => window.splitbrain.scenario()), /lose = true/);
    isFine(page);
  });

  /** Crashes a node now, and waits for the new run. */
  const crash = async (page, node) => {
    const was = await runs(page);
    await press(page, String(node), "c");
    await changed(page, was);
  };

  test("a reload and Back keep the user's faults, and Undo takes them back", async () => {
    const page = await open({}, "#lesson=elect");
    const hasDigest = (wanted) => page.waitForFunction((wanted) => window.splitbrain?.digest() === wanted, wanted);
    const plain = await digest(page);
    await crash(page, 1);
    const crashed = await digest(page);

    await page.reload();
    await hasDigest(crashed);
    await page.selectOption(".lessons", "#lesson=bully");
    await page.getByText(/^bully, seed/).waitFor();
    await page.goBack();
    await hasDigest(crashed);
    await press(page, "u");
    await hasDigest(plain);
  });

  test("a past caption has its time, and the run without a fault follows later changes", async () => {
    const page = await open({}, "#lesson=elect");
    const afterCaption = () => page.$eval(".caption", (caption) => getComputedStyle(caption, "::after").content);
    const [first] = await stops(page);
    await goTo(page, first);
    assert.doesNotMatch(await afterCaption(), /earlier/);
    await goTo(page, first + 1);
    assert.match(await afterCaption(), /earlier, at \d/);

    await crash(page, 1);
    await page.click(".acts button:has-text('Compare without it')");
    await page.waitForSelector(".branch .stage");
    await crash(page, 2);
    await page.waitForSelector('.branch .node.down[data-node="1"]');
    assert.equal(await page.locator(".branch .node.down").count(), 1);
  });

  test("the response to the user's request is in sight, and a stopped server is reported", async () => {
    const page = await browser.visit(await play(), LAPTOP);
    await goTo(page, 1e9);
    await press(page, "a");
    await page.fill("[name=request]", "put x 5");
    await press(page, "Enter");
    await changed(page, 1);
    await goTo(page, 2e9);
    assert.deepEqual(await texts(page, ".response"), ["Your client: put x 5 → done"]);
    await assertInSight(page, ".response");

    const server = playing.pop();
    server.kill();
    await once(server, "exit");
    await page.selectOption(".lessons", "#lesson=bully");
    await page.getByText("splitbrain does not respond").waitFor();
    assert.notEqual(await page.inputValue(".lessons"), "#lesson=bully");
  });

  test("links and messages have menus for the keyboard, too", async () => {
    const page = await open();
    await goTo(page, 1e9);
    const scenario = () => page.evaluate(() => window.splitbrain.scenario());
    for (const [keys, line] of [[["1", "l", "Enter", "Enter"], /cut = "n1 \| n2"/], [["m", "Enter", "Enter"], /lose = true/]]) {
      const was = await runs(page);
      await press(page, ...keys);
      await changed(page, was);
      assert.match(await scenario(), line);
    }
    isFine(page);
  });

  test("it is accessible, and fits a phone", async () => {
    const lesson = "#lesson=minority";
    for (const options of [{}, { colorScheme: "dark" }, { width: 390, height: 844 }, { lesson }, { lesson, width: 390, height: 844 }]) {
      const page = await open(options, options.lesson);
      await goTo(page, 1e9);
      assert.deepEqual(await complaints(page), []);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      isFine(page);
      await page.context().close();
    }
  });
});

test("the page in one file elects a leader without a server", async () => {
  const browser = await Browser.launch();
  try {
    const page = await browser.open(new URL("../../../docs/playground.html", import.meta.url).pathname);
    await page.waitForSelector(".node");
    await page.evaluate(() => window.splitbrain.goTo(1e9));
    await frames(page);
    assert.equal(await page.locator(".node.leader").count(), 1);
    const was = await page.evaluate(() => window.splitbrain.runs());
    await press(page, "1", "c");
    await page.waitForFunction((was) => window.splitbrain.runs() > was, was);
    assert.match(await page.textContent('[data-node="0"]'), /crashed/);
    assert.deepEqual([page.faults, page.asked.filter((url) => !url.startsWith("blob:"))], [[], []]);
  } finally {
    await browser.close();
  }
});

/** The digest that the command prints for a file. Violated promises are fine. */
function digestOf(file) {
  const run = ["run", file, "--format", "json", "--failures", `${file}.failures`];
  let out;
  try {
    out = execFileSync(resolve(command), run, { stdio: ["ignore", "pipe", "ignore"] });
  } catch (error) {
    out = error.stdout;
  }
  return JSON.parse(String(out).split("\n")[0]).digest;
}
