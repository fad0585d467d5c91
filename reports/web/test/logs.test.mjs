// The merged logs on the page of a run.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Browser, complaints, frames, press } from "./browser.mjs";
import { html, Packer, sample } from "./sample.mjs";

let browser;
before(async () => (browser = await Browser.launch()));
after(() => browser.close());

const [TIMER, STRIKES, LOG] = [4, 7, 10];
const MILLISECOND = 1e6;
const FAULT = [-1];

/** A page with one step in each millisecond. A step is a lane and the lines that it writes. */
function logged(steps, leftOut = 0) {
  const data = sample({ broken: false });
  const packer = new Packer();
  const says = steps.flatMap(([, ...lines]) => lines.map((line) => packer.name(line)));
  const zeros = steps.map(() => 0);
  data.steps = {
    first: 1, words: [0, steps.length], by: zeros, what: zeros, says: zeros, state: zeros,
    at: steps.map(() => MILLISECOND),
    lane: steps.map(([lane]) => lane),
    cause: steps.map((step) => (step === FAULT ? STRIKES : TIMER)),
    count: steps.map((step) => step.length - 1),
    effects: { is: says.map(() => LOG), to: says.map(() => 0), says },
  };
  data.head.steps = steps.length + leftOut;
  data.faults = [{ ...data.faults[0], id: "1", words: "n1 crashes", from: (steps.indexOf(FAULT) + 1) * MILLISECOND, until: null }];
  data.operations.op.fill(0);
  data.operations.reply.fill(0);
  return html({ ...data, texts: packer.texts, lost: { by: [], to: [], at: [], why: [] } });
}

const rows = (page) => page.locator("#logs .row").evaluateAll((all) => all.map((row) => [...row.children].slice(1).map((cell) => cell.textContent).join(" ")));
const current = (page) => page.textContent("#logs .now .what");

async function filter(page, text, status) {
  await page.fill("#logs input", text);
  await page.waitForFunction((status) => document.querySelector("#logs [role=status]").textContent === status, status);
}

const few = logged([[0, "ready", "retry"], [1, "retry"], [0, "retry", "retry"], FAULT, [0, "retry"], [1, "elected", "serving"]]);
const crash = "fault 1 occurs: n1 crashes";

test("a run without log lines has no logs", () =>
  browser.look(html(sample()), async (page) => assert.equal(await page.locator("#logs").count(), 0)));

test("logs are merged, folded and filtered, and faults stay between them", () =>
  browser.look(few, async (page) => {
    assert.deepEqual(await rows(page), ["n1 ready", "n1 3× retry", "n2 retry", crash, "n1 retry", "n2 elected", "n2 serving"]);
    assert.doesNotMatch(await page.textContent("#logs .bar"), /only the lines/);
    await filter(page, "RETRY", "5 lines");
    await page.selectOption("#logs select", { label: "n2" });
    assert.deepEqual(await rows(page), ["n2 retry", crash]);
  }));

test("a click or an arrow key chooses a line and moves the cursor", () =>
  browser.look(few, async (page) => {
    const cursor = () => page.evaluate(() => window.splitbrain.cursor());
    await page.locator("#logs").getByText("elected").click();
    await frames(page);
    assert.deepEqual([await current(page), await cursor()], ["elected", 6 * MILLISECOND]);
    await press(page, "ArrowDown");
    assert.equal(await current(page), "serving");
    await press(page, "ArrowUp", "ArrowUp");
    assert.deepEqual([await current(page), await cursor()], ["retry", 5 * MILLISECOND]);
  }));

test("a JSON line shows its message first, and all text stays text", () => {
  const plain = ["<img src=x onerror=alert(1)>", '{"msg":', '{"msg":7}', "null"];
  const json = ['{"id":18446744073709551615,"msg":"elected"}', '{"message":"<img src=x>\\u202e"}'];
  return browser.look(logged([[0, ...plain, ...json]]), async (page) => {
    assert.deepEqual(await page.locator("#logs .what > bdi").allTextContents(), [...plain, "elected", "<img src=x>\\u{202e}"]);
    assert.deepEqual(await page.locator("#logs .what .quiet bdi").allTextContents(), ['"id":18446744073709551615']);
    assert.equal(await page.locator("main img").count(), 0);
    assert.deepEqual(await complaints(page), []);
  });
});

test("200 000 lines need few rows, and the list scrolls to the cursor", { timeout: 120_000 }, (t) => {
  const steps = Array.from({ length: 200_000 }, (_, i) => [i % 3, `{"level":"info","msg":"entry ${i} applied"}`]);
  steps.splice(150_000, 0, FAULT);
  return browser.look(logged(steps, 10), async (page) => {
    await press(page, "f", "ArrowRight");
    assert.match(await current(page), /^entry 150000 applied/);
    const [list, row] = await Promise.all(["#logs .list", "#logs .now"].map((part) => page.locator(part).boundingBox()));
    assert.ok(row.y >= list.y && row.y + row.height <= list.y + list.height);
    assert.ok((await rows(page)).length < 40);
    const start = Date.now();
    await filter(page, "entry 199999", "1 line");
    t.diagnostic(`filtered in ${Date.now() - start} ms, opened in ${Math.round(await page.evaluate(() => window.readyAt))} ms`);
    assert.deepEqual(await rows(page), [crash, 'n2 entry 199999 applied  "level":"info"']);
    assert.match(await page.textContent("#logs .bar"), /only the lines from 0\.001s to 200\.001s/);
  });
});
