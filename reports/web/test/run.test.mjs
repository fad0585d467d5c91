// The built page of a run in a real browser: what it shows, that its panes move together, and that it asks for nothing.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { Browser, complaints, frames, press } from "./browser.mjs";
import { hostile, html, sample } from "./sample.mjs";

let browser;
before(async () => (browser = await Browser.launch()));
after(() => browser.close());

const look = (...given) => browser.look(...given);
const cursor = (page) => page.evaluate(() => window.splitbrain.cursor());
const shown = (page) => page.evaluate(() => window.splitbrain.window());
const drawing = (page) => page.getAttribute("#diagram canvas", "aria-label");
const atCursor = (page) => page.textContent("#events .row.now .number");
const whereabouts = (page) => page.textContent("#where");
const stateTable = (page) => page.textContent("#state table");

describe("a broken run without a story, as of real servers", () => {
  const data = sample();
  const content = html(data);
  const broken = data.findings[0];
  const number = String(broken.step).replace(/\B(?=(\d{3})+$)/g, ",");

  test("tells what it was and what broke", () =>
    look(content, async (page) => {
      const header = await page.textContent("header");
      for (const part of ["✗ Broken", data.head.title, "raft/lease", data.head.reproduce, "lease-without-drift", broken.why]) {
        assert.ok(header.includes(part), part);
      }
      assert.ok((await page.textContent("#story")).includes("How it happened"));
      assert.ok((await page.textContent("#operations")).includes(data.blame.sentence));
    }));

  test("opens with the reason, what the property means, and how to repeat the run", () =>
    look(content, async (page) => {
      assert.equal(await page.textContent("h1"), broken.why);
      assert.equal(await page.textContent(".verdictline .quiet"), "Raft · 19 of 20 runs failed");
      assert.ok((await page.title()).startsWith("Raft: "));
      assert.ok((await page.textContent(".meaning")).includes(broken.about));
      assert.equal(await page.textContent("header .reproduce code"), data.head.reproduce);
      assert.ok(await page.getByText("About this run").isVisible());
      assert.ok(!(await page.getByText(data.head.digest).isVisible()), "details are folded");
    }));

  test("draws the decisive steps in the first window, the violation last", () =>
    look(content, async (page) => {
      const words = await page.locator("#moments li button").allTextContents();
      assert.equal(words.length, 6);
      const told = data.moments.causes.map((cause) => cause.words.replace(/^fault/, "Fault"));
      assert.equal(words.at(-1), told.at(-1));
      assert.ok(words.every((one) => told.includes(one)));
      assert.match(await page.textContent("#moments li:last-child"), /✗ This violates linearizable/);
      const { y, height } = await page.locator("#moments").boundingBox();
      assert.ok(y + height <= 720, `${y + height}`);
    }, { height: 720 }));

  test("a picture shows who leads, who crashed, and the message that matters", () =>
    look(html(withCauses([crash, vote])), async (page) => {
      const [down, votes] = [page.locator("#moments li").nth(0), page.locator("#moments li").nth(1)];
      assert.match(await down.locator("svg").getAttribute("aria-label"), /n1 crashed/);
      assert.equal(await down.locator(".down .name").textContent(), "n1");
      assert.equal(await down.locator(".arrow").count(), 0);
      assert.equal(await votes.locator(".arrow").count(), 1);
      assert.equal(await votes.locator(".kind").textContent(), "request-vote");
      assert.match(await votes.locator("svg").getAttribute("aria-label"), /n2 candidate/);
    }));

  test("a click on a picture shows its step in the diagram", () =>
    look(content, async (page) => {
      const first = page.locator("#moments li").first();
      const words = await first.locator("button").textContent();
      const cause = data.moments.causes.find((one) => one.words === words);
      const picture = await first.locator("svg").boundingBox();
      await page.mouse.click(picture.x + picture.width / 2, picture.y + picture.height / 2);
      await frames(page);
      assert.equal(await cursor(page), cause.at);
      const [from, until] = await shown(page);
      assert.ok(until - from < data.head.end / 5);
      const { y } = await page.locator("#diagram canvas").boundingBox();
      assert.ok(y > 0 && y < 500, `${y}`);
      assert.ok((await page.textContent(".around .details")).includes("Step"));
      assert.equal(await first.locator("button").getAttribute("aria-current"), "step");
    }, { height: 720 }));

  test("a key goes along the decisive steps", () =>
    look(content, async (page) => {
      const current = () => page.locator("#moments li").evaluateAll((all) => all.findIndex((one) => one.querySelector("[aria-current=step]")));
      assert.equal(await current(), 5);
      await press(page, "S");
      assert.equal(await current(), 4);
      await press(page, "S", "s");
      assert.equal(await current(), 4);
    }));

  test("details stand beside the diagram, or below it on a narrow window", async () => {
    const boxes = async (page) => Promise.all(["#diagram", ".around .details"].map((part) => page.locator(part).boundingBox()));
    await look(content, async (page) => {
      const [diagram, details] = await boxes(page);
      assert.ok(details.x >= diagram.x + diagram.width && details.y < diagram.y + diagram.height);
    }, { width: 1280 });
    await look(content, async (page) => {
      const [diagram, details] = await boxes(page);
      assert.ok(details.y >= diagram.y + diagram.height);
    }, { width: 1000 });
  });

  test("one key zooms to the time from the first cause of a step to the step", () =>
    look(content, async (page) => {
      await press(page, "v", "0", "z");
      const [from, until] = await shown(page);
      const request = data.operations.call.slice(0, data.blame.operations[1] + 1).reduce((a, b) => a + b, 0);
      assert.ok(from <= request && request - from < 10e6, `${from} ${request}`);
      assert.ok(until >= broken.at && until - broken.at < 10e6);
      assert.equal(await page.getAttribute(".toolbar [aria-pressed]", "aria-pressed"), "true");
    }));

  test("begins at the violation and shows the span of its story", () =>
    look(content, async (page) => {
      assert.equal(await cursor(page), broken.at);
      const opened = await shown(page);
      await page.click("#moments li button");
      const first = await cursor(page);
      const margin = Math.round((broken.at - first) / 10);
      assert.deepEqual(opened, [Math.max(0, first - margin), Math.min(data.head.end, broken.at + margin)]);
    }));

  test("one key goes to the violation, in all panes", () =>
    look(content, async (page) => {
      for (let i = 0; i < 3; i++) await press(page, "f");
      assert.notEqual(await cursor(page), broken.at);
      await press(page, "v");
      assert.equal(await cursor(page), broken.at);
      const [from, until] = await shown(page);
      assert.ok(from < broken.at && broken.at < until && until - from < data.head.end / 5);
      assert.ok((await drawing(page)).includes(`step ${number}`));
      assert.equal(await atCursor(page), number);
      assert.ok((await page.textContent(".around .details")).includes(`Step ${number}`));
      assert.ok((await stateTable(page)).includes(`${(broken.at / 1e9).toFixed(3)}`));
      assert.ok((await whereabouts(page)).includes(`step ${number}`));
      assert.ok(await page.locator("#events .row.now").isVisible());
    }));

  test("a finding leads to where it was seen", () =>
    look(content, async (page) => {
      await press(page, "f", "f");
      await page.getByText("1 property failed").click();
      await page.getByRole("button", { name: "Go there" }).click();
      await frames(page);
      assert.equal(await cursor(page), broken.at);
      assert.equal(await atCursor(page), number);
    }));

  test("steps move all panes", () =>
    look(content, async (page) => {
      const views = async () => Promise.all([cursor(page), drawing(page), atCursor(page), stateTable(page), whereabouts(page)]);
      const first = await views();
      await press(page, "Shift+ArrowRight");
      const second = await views();
      first.forEach((view, i) => assert.notEqual(view, second[i]));
      await press(page, "Shift+ArrowLeft");
      assert.deepEqual(await views(), first);
      const lane = await page.textContent("#events .row.now .who");
      await press(page, "]");
      assert.equal(await page.textContent("#events .row.now .who"), lane);
      assert.notEqual(await cursor(page), first[0]);
      await press(page, "[");
      assert.deepEqual(await views(), first);
    }));

  test("goes to faults and leaders, and zooms", () =>
    look(content, async (page) => {
      await page.click("#events .row >> nth=0");
      await press(page, "0", "F", "F", "F", "F", "f");
      assert.equal(await cursor(page), data.faults[1].from);
      await press(page, "l");
      const leads = data.lives.at.filter((at, i) => data.lives.role[i] === "leader" && data.lives.is[i] === "up" && at > data.faults[1].from);
      assert.equal(await cursor(page), leads[0]);
      await press(page, "+");
      const [from, until] = await shown(page);
      assert.ok(Math.abs(until - from - data.head.end / 2) < 2);
      await press(page, "0");
      assert.deepEqual(await shown(page), [0, data.head.end]);
    }));

  test("the wheel scrolls the page; with Ctrl it zooms at the pointer, with Shift it pans; a drag pans", () =>
    look(content, async (page) => {
      await press(page, "v", "0");
      const place = async () => {
        const { x, y, width } = await page.locator("#diagram canvas").boundingBox();
        await page.mouse.move(x + width / 4, y + 200);
        return [x + width / 4, y + 200];
      };
      await place();
      const scrolled = () => page.evaluate(() => scrollY);
      const before = await scrolled();
      await page.mouse.wheel(0, 120);
      await page.waitForFunction((top) => scrollY > top, before);
      assert.deepEqual(await shown(page), [0, data.head.end]);
      assert.match(await page.textContent("#diagram .head"), /hold Ctrl/);
      const [x, y] = await place();
      const top = await scrolled();
      await page.keyboard.down("Control");
      await page.mouse.wheel(0, -400);
      await page.keyboard.up("Control");
      await frames(page);
      assert.equal(await scrolled(), top);
      const [from, until] = await shown(page);
      assert.ok(until - from < data.head.end);
      assert.ok(Math.abs(from + (until - from) / 4 - data.head.end / 4) < data.head.end * 0.02);
      await page.mouse.down();
      await page.mouse.move(x - 100, y, { steps: 3 });
      await page.mouse.up();
      await frames(page);
      const [dragged] = await shown(page);
      assert.ok(dragged > from);
      await page.keyboard.down("Shift");
      await page.mouse.wheel(0, -100);
      await page.keyboard.up("Shift");
      await frames(page);
      assert.ok((await shown(page))[0] < dragged);
    }));

  test("tells about the message under the pointer, and a click pins it", () =>
    look(content, async (page) => {
      await press(page, "v");
      const box = await page.locator("#diagram canvas").boundingBox();
      let told = "";
      for (let x = 20; x < box.width && !/→/.test(told); x += 5) {
        await page.mouse.move(box.x + x, box.y + 150);
        told = (await page.locator("#tip").isVisible()) ? await page.textContent("#tip") : "";
        if (/→/.test(told)) {
          assert.match(told, /sent .* (arrived|lost)/);
          await page.mouse.click(box.x + x, box.y + 150);
          await frames(page);
        }
      }
      assert.match(told, /→/);
      assert.match(await page.textContent(".around .details"), /Caused by step|Messages sent/);
    }));

  test("search finds, forwards and backwards", () =>
    look(content, async (page) => {
      await press(page, "/");
      assert.equal(await page.evaluate(() => document.activeElement.id), "search");
      await page.keyboard.type("request-vote");
      await page.waitForFunction(() => /match/.test(document.querySelector("#events .bar [role=status]").textContent));
      await frames(page);
      assert.match(await page.textContent("#events .row.now"), /request-vote/);
      const at = await cursor(page);
      await press(page, "Enter");
      const next = await cursor(page);
      assert.notEqual(next, at);
      await press(page, "Shift+Enter");
      assert.equal(await cursor(page), at);
      await press(page, "Escape");
      assert.notEqual(await page.evaluate(() => document.activeElement.id), "search");
    }));

  test("the list keeps to a lane, or to the causal past", () =>
    look(content, async (page) => {
      const whose = () => page.locator("#events .row .who").allTextContents();
      await page.selectOption("#events select", { label: "n2" });
      await frames(page);
      assert.deepEqual([...new Set(await whose())], ["n2"]);
      await page.selectOption("#events select", { label: "all steps" });
      await press(page, "v");
      await page.check("#events input[type=checkbox]");
      await frames(page);
      const size = Number(await page.getAttribute("#events .row >> nth=0", "aria-setsize"));
      assert.ok(size > 10 && size < broken.step);
      assert.equal(await page.getAttribute(".toolbar [aria-pressed]", "aria-pressed"), "true");
      await press(page, "Escape");
      assert.equal(Number(await page.getAttribute("#events .row >> nth=0", "aria-setsize")), data.steps.at.length);
    }));

  test("a node can be hidden", () =>
    look(content, async (page) => {
      const height = async () => (await page.locator("#diagram canvas").boundingBox()).height;
      const whole = await height();
      await page.getByLabel("n3", { exact: true }).uncheck();
      await frames(page);
      assert.ok((await height()) < whole);
      await page.getByLabel("n3", { exact: true }).check();
      await frames(page);
      assert.equal(await height(), whole);
      await page.getByRole("button", { name: "Hide 4 clients" }).click();
      await frames(page);
      assert.ok((await height()) < whole - 100);
    }));

  test("help lists the keys, and both themes are there", () =>
    look(content, async (page) => {
      await press(page, "?");
      assert.match(await page.textContent("#help[open]"), /first violation/);
      await press(page, "Escape");
      assert.equal(await page.locator("#help[open]").count(), 0);
      const back = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
      const light = await back();
      await page.getByRole("button", { name: "Light or dark" }).click();
      assert.notEqual(await back(), light);
    }));

  test("the window can be set by the keyboard", () =>
    look(content, async (page) => {
      await press(page, "0");
      await page.focus(".handle.left");
      await press(page, "ArrowRight", "ArrowRight");
      assert.ok(Math.abs((await shown(page))[0] - data.head.end / 50) < 10);
      assert.equal(await cursor(page), broken.at);
    }));

  for (const colorScheme of ["light", "dark"]) {
    test(`axe finds nothing wrong in ${colorScheme}`, () =>
      look(content, async (page) => {
        await press(page, "v", "c");
        assert.deepEqual(await complaints(page), []);
      }, { colorScheme }));
  }

  for (const width of [390, 800]) {
    test(`fits ${width} pixels`, () =>
      look(content, async (page) => {
        await press(page, "v");
        assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width);
      }, { width }));
  }
});

/** A run whose violation came about by these steps and its own. */
function withCauses(chosen) {
  const data = sample();
  const { causes } = data.moments;
  data.moments.causes = [...chosen.map((is) => causes.find(is)), causes.at(-1)];
  return data;
}

const crash = ({ words }) => words.includes("crash n1");
const vote = ({ words }) => words === "n3 votes for n2";

test("the pictures keep a crash that is followed by two sentences about one restart", () => {
  const data = sample();
  const { causes } = data.moments;
  const major = (cause, words) => ({ ...cause, words, major: true });
  causes.splice(0, 2, major(causes[0], "A crash"), major(causes[1], "A restart"), major(causes[1], "A loss of files"));
  return look(html(data), async (page) => assert.match(await page.textContent(".moments"), /A crash.*A loss of files/));
});

test("a fold lists all causes, and the pictures end at the violation", () => {
  const data = sample();
  const { causes } = data.moments;
  const last = causes.at(-1);
  last.words = "n1 decides\nstate: decided";
  causes.push({ ...last, step: last.step + 1, words: "n1 finishes a disk sync" });
  return look(html(data), async (page) => {
    assert.equal(await page.textContent("#moments li:has(.broken) button"), "n1 decides");
    await page.getByText(`All ${causes.length} steps of the failure`).click();
    assert.equal(await page.locator(".folds [open] li").count(), causes.length);
    assert.equal(await page.textContent(".folds [open] .quiet"), "state: decided");
    await page.click(".folds [open] button");
    assert.equal(await cursor(page), causes[0].at);
  });
});

test("a failure at a late deadline opens at the last step of its story", () => {
  const data = sample();
  data.head.end *= 20;
  Object.assign(data.findings[0], { at: data.head.end, step: null });
  return look(html(data), async (page) => {
    assert.equal(await cursor(page), data.moments.causes.at(-1).at);
    assert.ok((await shown(page))[1] < data.head.end / 10);
  });
});

test("labels use the words of the protocol, and charts without data are left out", () => {
  const data = sample();
  data.wording = { leader: "primary", follower: "backup", candidate: "candidate", epoch: "view", has_ballots: false };
  data.operations.took.fill(-1);
  return look(html(data), async (page) => {
    assert.deepEqual(await page.locator(".sticky .rowname, #charts .rowname").allTextContents(), ["Faults", "Primary", "Messages/s"]);
    assert.match(await page.textContent(".toolbar"), /Primary/);
  });
});

test("the words of nodes that take no part in a step have a contrast of at least 4.5", async () => {
  for (const colorScheme of ["light", "dark"]) {
    await browser.look(html(sample({ steps: 2000 })), async (page) => {
      const ratios = await page.$$eval(".still .aside .name, .still text.aside", (texts) => {
        const canvas = new OffscreenCanvas(1, 1).getContext("2d");
        /** The relative luminance of colours that are painted over each other. */
        const luminance = (...layers) => {
          for (const [colour, alpha] of layers) Object.assign(canvas, { fillStyle: colour, globalAlpha: alpha }).fillRect(0, 0, 1, 1);
          const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data].map((value) => ((value / 255 + 0.055) / 1.055) ** 2.4);
          return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
        };
        return texts.map((text) => {
          const disc = text.matches(".name") ? text.parentNode.querySelector(".disc") : null;
          const ground = [disc === null ? getComputedStyle(text).stroke : getComputedStyle(disc).fill, 1];
          const ink = [getComputedStyle(text).fill, Number(getComputedStyle(text.closest(".aside")).opacity)];
          const ratio = luminance(ground) / luminance(ground, ink);
          return Math.max(ratio, 1 / ratio);
        });
      });
      assert.ok(ratios.length > 0 && Math.min(...ratios) >= 4.5, `${ratios}`);
    }, { colorScheme });
  }
});

test("a run that holds begins at its beginning", () => {
  const data = sample({ broken: false });
  return look(html(data), async (page) => {
    assert.equal(await cursor(page), 0);
    assert.ok((await page.textContent("header")).includes("✓ Holds"));
    assert.equal(await page.textContent("h1"), data.head.title);
    assert.match(await page.textContent("header .lead"), /^In this run, 4 faults occurred .* All 3 checked properties held\./);
    const words = await page.locator("#moments li button").allTextContents();
    assert.ok(words.some((one) => one.includes("crash n1")) && words.some((one) => one.includes("becomes the leader")));
    const { y, height } = await page.locator("#moments").boundingBox();
    assert.ok(y + height <= 720);
    await press(page, "v");
    assert.equal(await cursor(page), 0);
  });
});

test("a failure that the scenario expects is shown as expected", () => {
  const data = sample();
  const failed = data.findings.filter(({ verdict }) => verdict === "broken").map(({ property }) => property);
  data.head.breaks = failed;
  return look(html(data), async (page) => {
    assert.match(await page.textContent("header .verdict"), /✓ Fails as expected/);
    assert.equal(await page.textContent("h1"), data.head.title);
    assert.equal(await page.textContent(".lead"), data.findings[0].why);
    assert.match(await page.textContent("header .findings"), /✗ failed.*as expected/);
  });
});

test("a long reason is cut at the end of a clause, and starts with a capital letter unless a node does", () => {
  const data = sample();
  const more = "the others had not heard of it, because the network was cut in two and stayed so until long after the end of the run";
  data.findings[0].why = `a value was lost: ${more}`;
  return look(html(data), async (page) => {
    assert.equal(await page.textContent("h1"), "A value was lost");
    assert.equal(await page.textContent(".lead"), more);
  });
});

test("a run without operations, faults or steps is shown too", () => {
  const data = sample({ steps: 50, broken: false });
  const none = Object.fromEntries(Object.keys(data.operations).map((name) => [name, []]));
  Object.assign(data, { faults: [], operations: { ...none, left: [0, 0] }, lost: { by: [], to: [], at: [], why: [] } });
  data.lives = { lane: [], at: [], is: [], role: [], epoch: [] };
  data.texts = { templates: [], template: [], numbers: [] };
  data.steps = { first: 1, words: [0, 0], at: [], lane: [], cause: [], by: [], what: [], says: [], count: [], state: [], effects: { is: [], to: [], says: [] } };
  return look(html(data), async (page) => {
    await press(page, "ArrowRight", "v", "f", "l", "c", "]", "+", "0", "Enter", "Escape");
    assert.match(await page.textContent("header"), /This report has none of the/);
  });
});

test("what was left out is said", () => {
  const data = sample();
  without(data, 2000);
  const many = data.steps.at.length;
  data.head.steps = 1_000_000;
  data.steps.first = 30_001;
  data.findings[0].step += 30_000;
  data.operations.left = [1200, 34];
  return look(html(data), async (page) => {
    const last = String(30_000 + many).replace(/\B(?=(\d{3})+$)/g, ",");
    assert.ok((await page.textContent("header")).includes(`This report shows steps 30,001 to ${last} of 1,000,000.`));
    assert.ok((await page.textContent("header")).includes("Only steps 30,001 to 32,000 have their full text."));
    assert.ok((await page.textContent("#operations")).includes("1,200 before them and 34 after them"));
    await press(page, "v");
    assert.equal(await cursor(page), data.findings[0].at);
  });
});

/** Leaves out the words of the steps from here on. */
function without(data, from) {
  const { steps } = data;
  steps.words = [0, from];
  const kept = steps.count.slice(0, from).reduce((a, b) => a + b, 0);
  steps.says.fill(0, from);
  steps.state.fill(0, from);
  steps.count.fill(0, from);
  for (const name of ["is", "to", "says"]) steps.effects[name].length = kept;
  // The texts of operations that were first said in those steps cannot be told by what is counted any more.
  data.operations.op.fill(-1);
  data.operations.reply.fill(0);
}

test("a page that holds no run, or a damaged one, says so", async () => {
  for (const content of [html(sample()).replace(/(id="run">).{3000}/, "$1"), readFileSync(new URL("../run.html", import.meta.url), "utf8")]) {
    const page = await browser.show(`${content}<script>window.splitbrain = { ready: true }</script>`);
    await page.waitForSelector("[role=alert]");
    assert.match(await page.textContent("main"), /damaged|empty template/);
    await page.context().close();
  }
});

test("texts can do no harm", () =>
  look(html(hostile()), async (page) => {
    await press(page, "v", "c", "?", "Escape", "ArrowRight");
    const text = await page.evaluate(() => document.body.innerText);
    assert.ok(!/[\u202a-\u202e\u2066-\u2069\u0000\u0007\ufeff]/.test(text));
    assert.ok(text.includes("\\u{202e}"));
    assert.ok(text.includes("</script><script>alert(1)</script>"));
    assert.ok(text.includes("1,000,"));
    assert.equal(await page.locator("main script, main img").count(), 0);
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= 1280);
    const lane = page.locator("#events select option >> nth=3");
    assert.ok((await lane.textContent()).length < 60);
  }));

test("a run of a hundred thousand steps is shown", { timeout: 120_000 }, () =>
  look(html(sample({ steps: 100_000 })), async (page) => {
    await press(page, "ArrowRight", "+", "-", "d", "0", "v", "c", "-", "]", "f", "l");
  }));
