// The page of a run in a real browser: the tables of a small run, the axis by steps, names and rings.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Browser, complaints, frames, press } from "./browser.mjs";
import { hostile, html, sample } from "./sample.mjs";
import { PHASES, small } from "./small-sample.mjs";

let browser;
before(async () => (browser = await Browser.launch()));
after(() => browser.close());

const look = (data, test, width = 1366) => browser.look(html(data), test, { width, height: 768 });
const texts = (page, where) => page.locator(where).allTextContents();
const boxes = (page, where) => page.$$eval(where, (all) => all.map((one) => ({ text: one.textContent, ...one.getBoundingClientRect().toJSON() })));
const places = (page) => page.$$eval(".sequence .step", (all) => all.map((one) => Number(one.dataset.place)));

async function click(page, where) {
  await page.click(where);
  await frames(page);
}

async function assertNoOverlap(page, where) {
  const all = await boxes(page, where);
  const meet = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  assert.ok(all.length > 1);
  assert.deepEqual(all.flatMap((a, i) => all.slice(i + 1).filter((b) => meet(a, b)).map((b) => [a.text, b.text])), []);
}

test("the tables are on the first screen, as text, and the page is accessible", () =>
  look(small(4), async (page) => {
    assert.deepEqual(await texts(page, "#small :is(h2, td div, p)"), ["Operations", "put <b>x</b>\\u{202e}", "24", "1 lost", "Between nodes."]);
    assert.ok((await boxes(page, "#small"))[0].bottom < 768);
    assert.deepEqual(await complaints(page), []);
  }));

for (const [nodes, width] of [[4, 1366], [7, 1366], [10, 390]]) {
  test(`with ${nodes} nodes on ${width} pixels, phases are apart and no labels overlap`, () =>
    look(small(nodes), async (page) => {
      await assertNoOverlap(page, ".sequence text");
      const labels = await boxes(page, ".sequence .sends");
      const phases = PHASES.map((phase) => labels.filter(({ text }) => text.startsWith(phase)));
      assert.deepEqual(phases.map(({ length }) => length), [1, 1, nodes - 1, nodes, nodes]);
      assert.equal(phases[1][0].text, `pre-prepare ×${nodes - 1}`);
      phases.slice(1).forEach((phase, i) => assert.ok(phase.every(({ left }) => phases[i].every(({ right }) => right < left)), PHASES[i]));
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width);
    }, width));
}

test("only the steps of the small run are drawn, also if the page lacks the first steps", () =>
  look(small(4, 500), async (page) => assert.deepEqual(await places(page), small(4).small.steps)));

test("times are written, a crash stands at its fault, and the message is lost after it", () =>
  look(small(4), async (page) => {
    const [[crash], [fault], [lost]] = await Promise.all([".crash", ".fault", ".lost .end"].map((part) => boxes(page, `.sequence ${part}`)));
    assert.ok(crash.left < fault.left && fault.right < crash.right && crash.right < lost.left);
    const all = await texts(page, ".sequence text");
    for (const text of ["0.500s", "0.600s", "crash n4"]) assert.ok(all.includes(text), text);
  }));

test("a click pins a step, and the page says when the pinned step is not drawn", () =>
  look(small(4), async (page) => {
    await click(page, ".step[data-place='2'] circle");
    assert.match(await page.textContent(".details:visible"), /receives a request from c1/);
    assert.equal(await page.getAttribute(".step.pinned", "data-place"), "2");
    assert.ok(await page.isHidden(".sequence .notice"));
    await press(page, "ArrowLeft", "ArrowLeft", "Enter");
    assert.ok(await page.isVisible(".sequence .notice"));
  }));

test("the axis by time has the scale of the charts", () =>
  look(small(4), async (page) => {
    await click(page, ".axes :text('By time')");
    assert.ok(await page.isHidden(".sequence"));
    const [diagram, charts] = await boxes(page, "#diagram canvas, #charts canvas");
    assert.deepEqual([diagram.left, diagram.right], [charts.left, charts.right]);
  }));

test("a long run shows at most 300 steps of its window, each after its causes", () => {
  const data = sample();
  return look(data, async (page) => {
    assert.ok(await page.isHidden(".sequence"));
    await click(page, ".axes :text('By steps')");
    await press(page, "0");
    assert.equal((await places(page)).length, 300);
    await assertNoOverlap(page, ".sequence text");
    const x = new Map(await page.$$eval(".step circle", (all) => all.map((one) => [Number(one.parentNode.dataset.place), one.cx.baseVal.value])));
    const { lane, by } = data.steps;
    for (const [place, own] of x) {
      const causes = [place - by[place], lane.lastIndexOf(lane[place], place - 1)].filter((cause) => cause < place && x.has(cause));
      assert.ok(causes.every((cause) => x.get(cause) < own), `step ${place}`);
    }
    await press(page, "v");
    assert.ok((await places(page)).length < 300);
    assert.match(await page.textContent(".step.pinned"), /linearizable fails here/);
  });
});

test("hostile texts stay text on the axis by steps", () =>
  look({ ...hostile(), names: ["<img src=x>\u202e"] }, async (page) => {
    await click(page, ".axes :text('By steps')");
    assert.equal(await page.locator("img").count(), 0);
    assert.doesNotMatch(await page.textContent(".sequence"), /\u202e/);
  }));

test("nodes show their names", () =>
  look({ ...small(4), names: ["orchestrator", "", "orders", "payments, stock"] }, async (page) => {
    for (const part of [".still", ".sequence", "#diagram > .plane", "#state"]) {
      assert.deepEqual(await texts(page, `${part} .given`), ["orchestrator", "orders", "payments, stock"], part);
    }
    await assertNoOverlap(page, ".still text");
  }));

test("a ring stands clockwise in its order, with only the links to successors", () =>
  look({ ...small(4), ring: [0, 2, 1, 3] }, async (page) => {
    const [top, bottom, right, left] = await boxes(page, ".still .disc");
    assert.ok(top.y < right.y && right.y < bottom.y && left.x < top.x && top.x < right.x);
    assert.equal(await page.locator(".still .link").count(), 4);
    assert.equal(await page.locator(".still .successor").count(), 4);
  }));

test("the grid of requests counts only possible faults, and shows names as text", () =>
  look({ ...small(4), requests: { actions: ["sender killed", "answer reset"], rows: [["a > b:80 [<b>x</b>]", [true, false]], ["test > a:80 [GET /]", [null, true]]] } }, async (page) => {
    assert.deepEqual(await texts(page, "#requests tbody :is(th, td)"), ["a > b:80 [<b>x</b>]", "✓", "○", "test > a:80 [GET /]", "", "✓"]);
    assert.match(await page.textContent("#requests"), /2 of 3 possible faults/);
    assert.deepEqual(await complaints(page), []);
  }));

test("a fault whose event never came does not count", () =>
  look({ ...small(4), faults: [{ id: "1", kind: "reset", words: "reset has no effect", hit: [], from: 0, until: null, idle: true }] }, async (page) => {
    assert.match(await page.textContent("header"), /no fault occurred/);
  }));
