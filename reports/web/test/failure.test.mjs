// The page of a failure in a real browser: what the first screen shows and where, selection, folds and paper.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Browser, complaints, frames, press } from "./browser.mjs";
import { failed } from "./failure-sample.mjs";
import { html } from "./sample.mjs";

let browser;
before(async () => (browser = await Browser.launch()));
after(() => browser.close());

const look = (data, test, options) => browser.look(html(data), test, { width: 1366, height: 768, ...options });
const texts = (page, where) => page.locator(where).allTextContents();
const boxes = (page, where) => page.$$eval(where, (all) => all.map((one) => one.getBoundingClientRect().toJSON()));
const box = async (page, where) => (await boxes(page, where))[0];
const middle = ({ left, right }) => (left + right) / 2;
const row = (number) => `.storyline li:nth-child(${number})`;
const selected = async (page) => Number(await page.textContent("[aria-current=step] .number"));
const cursor = (page) => page.evaluate(() => window.splitbrain.cursor());
const pageWidth = (page) => page.evaluate(() => document.documentElement.scrollWidth);

function assertNear(a, b, most = 2) {
  assert.ok(Math.abs(a - b) <= most, `${a} is not near ${b}`);
}

async function assertTopDown(page, ...parts) {
  const all = await Promise.all(parts.map((part) => box(page, part)));
  all.slice(1).forEach(({ top }, i) => assert.ok(all[i].bottom <= top + 0.5, `${parts[i]} is not above ${parts[i + 1]}`));
}

test("the violation and its story come first, and the rest is folded", () =>
  look(failed(), async (page) => {
    await assertTopDown(page, ".verdictline", "h1", "header .planted", "#failure", ".others", ".reproduce", ".folds", "#whole");
    await assertTopDown(page, ".endstates", ".loggrid", ".change");
    assert.ok((await box(page, ".others li:not(.meaning)")).height < 25);

    for (const part of ["#small", "#diagram", "#charts", "#story", "#moments"]) assert.ok(await page.isHidden(part), part);
  }));

const CHAIN = [
  { rows: [0], text: "n3 crashes", breaks: null },
  { rows: [1, 2], text: "n2 votes for <b>n2</b> in term 6, like n3 before it", breaks: "one-vote" },
  { rows: [4], text: "n2 becomes the leader of term 6 without that entry", breaks: null },
];

for (const [colorScheme, width] of [["light", 1366], ["dark", 390]]) {
  test(`on ${width} pixels, the chain of reasons comes before the story, and selects its steps`, () =>
    look(failed({ chain: CHAIN }), async (page) => {
      await assertTopDown(page, "h1", "#why", "#failure");
      assert.match(await page.textContent("#why li:nth-child(2)"), /<b>n2<\/b> in term 6.*first rule that fails: one-vote.*steps 2, 3/);
      assert.deepEqual([await pageWidth(page), await complaints(page)], [width, []]);

      await page.click("#why li:nth-child(2) button");
      assert.equal(await selected(page), 3);
      await page.click(row(1));
      assert.deepEqual(await texts(page, "#why [aria-pressed=true] bdi"), ["n3 crashes"]);
    }, { colorScheme, width }));
}

test("the first finding leads, also if another one failed earlier", () => {
  const data = failed();
  Object.assign(data.findings[1], { verdict: "broken", why: "n1 and n2 lead", at: 1, step: 1 });

  return look(data, async (page) => {
    assert.equal(await page.textContent("h1"), data.findings[0].why);
    assert.equal(await page.textContent(`${row(5)} .fails`), "✗ linearizable fails");
  });
});

test("an exercise keeps its tables open below the story", () =>
  look(failed({ isReduced: false }), async (page) => {
    assert.ok(await page.isVisible("#small"));
    await assertTopDown(page, "#failure", "#small", ".folds");
  }));

test("16 steps of 7 lanes fit the first screen, with the panel beside them", () =>
  look(failed({ steps: 16, lanes: 7 }), async (page) => {
    const story = await box(page, ".storyline");
    const states = await box(page, ".endstates");
    const side = await box(page, ".change");
    assert.ok(story.bottom <= 768 && side.bottom <= 768, `${story.bottom} ${side.bottom}`);
    assert.ok(story.right <= states.left);
    assert.ok((await box(page, ".loggrid table")).right <= states.right);
  }));

test("the longest captions and a long list of options fit too", () => {
  const data = failed({ steps: 16, lanes: 7, size: "7 nodes, log-size = 16, ".repeat(8) });
  for (const step of data.failure.steps) step.caption = step.caption.padEnd(150, ", and sends a reply to all");

  return look(data, async (page) => {
    const { bottom } = await box(page, ".storyline");
    assert.ok(bottom <= 768, `${bottom}`);
  });
});

test("the names of the lanes and the panel stay in sight beside a long story", () =>
  look(failed({ steps: 40, lanes: 7 }), async (page) => {
    await page.locator(row(40)).evaluate((last) => last.scrollIntoView(false));
    for (const part of [".heads", ".side"]) assertNear((await box(page, part)).top, 0);
  }));

for (const width of [1366, 390]) {
  test(`on ${width} pixels, signs and arrows stand on their lanes`, () =>
    look(failed({ lanes: 7 }), async (page) => {
      const lanes = (await boxes(page, ".heads > span")).map(middle);
      assertNear(middle(await box(page, `${row(1)} .crash`)), lanes[2]);
      assertNear(middle(await box(page, `${row(1)} .life.down`)), lanes[2]);
      assertNear(middle(await box(page, `${row(5)} .life.leads`)), lanes[1]);

      // The late vote leaves n3 in row 3, crosses row 4, and reaches n2 in row 5.
      const [first, crossing, last] = await boxes(page, ".late .way");
      assertNear(first.right, lanes[2]);
      assertNear(first.left, crossing.right);
      assertNear(crossing.left, last.right);
      assertNear(last.left, lanes[1]);
      const level = ({ top, bottom }) => (top + bottom) / 2;
      assertNear(first.top, level(await box(page, `${row(3)} .symbol`)));
      assertNear(last.bottom, level(await box(page, `${row(5)} .symbol`)));
      assert.equal(await page.locator(".late .end").count(), 1);

      // A broadcast has one name, and a lost message stops before its receiver.
      assert.deepEqual((await texts(page, ".kind")).map((name) => name.replace(": term 6", "")), ["request-vote", "vote (late)"]);
      assert.ok(middle(await box(page, ".lost .end")) > lanes[0] + 5);
      assert.deepEqual((await texts(page, ".heads bdi")).slice(0, 2), ["follower", "leader"]);
      assert.ok((await pageWidth(page)) <= width);
    }, { width }));
}

test("logs share their columns, and show which committed entries are missing", () =>
  look(failed(), async (page) => {
    const heads = await boxes(page, ".loggrid thead th");
    const missing = await boxes(page, ".loggrid .missing");
    assert.deepEqual(missing.map(middle), heads.slice(5, 8).map(middle));
  }));

test("logs with long entries keep their last column in sight", () => {
  const data = failed();
  for (const entry of data.failure.steps.at(-1).logs.rows[0].cells) entry.label = "c37d6e";

  return look(data, async (page) => assert.ok((await box(page, ".loggrid table")).right <= (await box(page, ".side")).right));
});

test("clicks and keys select a step, show its node, and move the cursor", () => {
  const data = failed();

  return look(data, async (page) => {
    assert.equal(await selected(page), 5);
    for (const [key, number] of [["ArrowLeft", 4], ["ArrowUp", 3], ["Home", 1], ["ArrowUp", 1], ["s", 2], ["End", 5]]) {
      await press(page, key);
      assert.equal(await selected(page), number, key);
      assert.equal(await cursor(page), data.failure.steps[number - 1].at);
    }

    await page.click(".side summary");
    await page.click(row(3));
    assert.equal(await page.textContent(".change h2"), "n3 in step 3");
    assert.deepEqual(await texts(page, ".change tbody tr > *"), ["", "leads", "follows", "term", "5", "6", "not synced", "–", "term 6 vote n2"]);
    assert.deepEqual(await texts(page, ".change p"), ["unchanged: commit 8", "on disk: 8 older records; term 5 no vote"]);
    assert.ok(await page.getByText("The full sentence 3").isVisible());
  });
});

test("rows of the same step, and of a step that the page lacks, can be selected", () => {
  const data = failed();
  const { steps } = data.failure;
  Object.assign(steps[1], { step: steps[0].step, at: steps[0].at });
  Object.assign(steps[3], { step: 1e6, at: steps[2].at });

  return look(data, async (page) => {
    for (const number of [2, 4]) {
      await page.click(row(number));
      await frames(page);
      assert.equal(await selected(page), number);
    }
  });
});

test("a jump opens the whole run, and the story follows the cursor", () =>
  look(failed(), async (page) => {
    await page.click(row(1));
    await press(page, "v");
    assert.equal(await selected(page), 5);

    const { top, bottom } = await box(page, ".sequence .step.pinned");
    assert.ok(top > 0 && bottom < 768, `${top} ${bottom}`);
    assert.ok((await box(page, "#charts canvas")).height > 50);
  }));

test("a deadline has a closing row, and a difference outside the story has a line below it", () =>
  look(failed({ violation: null, difference: { index: null, text: "It differs earlier" }, operations: ["c1#1 has no answer"] }), async (page) => {
    assert.equal(await selected(page), 5);
    assert.equal(await page.locator(".storyline .fails").count(), 1);
    await assertTopDown(page, row(5), ".closing .fails", ".note", ".note.planted", ".others");
  }));

test("a story without steps still shows the violation", () => {
  const data = failed({ violation: null, difference: null });
  Object.assign(data.failure, { steps: [], lanes: [], arrows: [] });

  return look(data, async (page) => {
    await press(page, "ArrowLeft", "s");
    assert.ok(await page.isVisible(".closing .fails"));
  });
});

test("one class marks all that names the planted bug", () =>
  look(failed(), async (page) => {
    assert.ok(await page.isVisible(`${row(3)} .planted`));
    await page.addStyleTag({ content: ".planted { display: none !important }" });
    assert.doesNotMatch(await page.innerText("main"), /bug|lease-without-drift|does not compare/);
  }));

test("the texts of a story stay text", () => {
  const data = failed({ operations: ["an operation"] });
  const markup = `<img src=x>\u202e${"w".repeat(5000)}`;
  const replace = (key, value) => (typeof value === "string" && key !== "sign" && key !== "fate" ? markup + value : value);
  data.failure = JSON.parse(JSON.stringify(data.failure, replace));
  data.names = [markup];

  return look(data, async (page) => {
    assert.equal(await page.locator("img").count(), 0);
    assert.doesNotMatch(await page.textContent("main"), /\u202e/);
    assert.ok((await pageWidth(page)) <= 1366);
  });
});

for (const [colorScheme, width] of [["light", 1366], ["dark", 390]]) {
  test(`axe finds nothing wrong in ${colorScheme} on ${width} pixels`, () =>
    look(failed({ difference: { index: 4, text: "It differs here" } }), async (page) => {
      assert.deepEqual(await complaints(page), []);
      assert.ok((await pageWidth(page)) <= width);
    }, { colorScheme, width }));
}

test("paper is light, and cuts no diagram and no row", () =>
  look(failed({ steps: 30, lanes: 7 }), async (page) => {
    await page.click("#whole > summary");
    await page.emulateMedia({ media: "print" });
    await frames(page);

    const style = (where, name) => page.$eval(where, (one, name) => getComputedStyle(one)[name], name);
    assert.equal(await style("body", "backgroundColor"), "rgb(255, 255, 255)");
    assert.equal(await style(row(1), "breakInside"), "avoid");

    await assertTopDown(page, row(30), ".endstates", ".loggrid", ".others");
    for (const part of [".storyline", ".sequence svg"]) assert.ok((await box(page, part)).right <= 701, part);
  }, { colorScheme: "dark", width: 700 }));

test("on a phone, the sign of a step is beside its caption, and the lifelines have no gaps", () =>
  look(failed({ lanes: 5 }), async (page) => {
    const [lanes, captions] = [await boxes(page, ".lanes"), await boxes(page, ".storyrow .caption")];
    lanes.forEach(({ right }, i) => assert.ok(right <= captions[i].left && captions[i].width > 150));
    lanes.slice(1).forEach(({ top }, i) => assertNear(top, lanes[i].bottom, 0.5));
  }, { width: 390 }));

test("a headline has no codes for the line breaks and colours of a program's output", () => {
  const data = failed();
  data.findings[0].why = "n1 has exited\r\n\x1b[31mpanic:\x1b[0m no leader\n\tat main.go:7\n";

  return look(data, async (page) => {
    assert.equal(await page.textContent("h1"), "n1 has exited");
    assert.match(await page.textContent("header"), /panic: no leader at main\.go:7/);
  });
});
