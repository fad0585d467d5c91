// Opens every report in the folder SPLITBRAIN_REPORTS: pages of runs and of comparisons.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Browser, complaints, frames, press } from "./browser.mjs";

const folder = process.env.SPLITBRAIN_REPORTS;
const reports = folder ? readdirSync(folder).filter((file) => file.endsWith(".html")) : [];

let browser;
// Without a test, Node does not run `after`: an open browser would keep the process alive.
if (reports.length > 0) {
  before(async () => (browser = await Browser.launch()));
  after(() => browser.close());
}

for (const name of reports) {
  const content = readFileSync(join(folder, name), "utf8");
  const check = content.includes('id="compared">') ? compared : content.includes('id="run">') ? run : null;
  if (check === null) continue;
  test(`the report ${name} works`, async () => {
    const page = await browser.open(join(folder, name));
    await check(page);
    assert.deepEqual(page.faults, []);
    assert.deepEqual(page.asked, []);
    await page.context().close();
  });
}

/** A story of up to 16 steps fits the first screen of a laptop. */
async function failure(page) {
  await page.setViewportSize({ width: 1366, height: 768 });
  await frames(page);

  const steps = await page.locator("button.storyrow").count();
  const { y, height } = await page.locator(".storyline ol").boundingBox();
  assert.ok(steps > 16 || y + height <= 768, `${steps} steps end at ${y + height}`);
  assert.deepEqual(await complaints(page), []);
}

async function run(page) {
  if (await page.isVisible("#failure")) await failure(page);

  const cursor = () => page.evaluate(() => window.splitbrain.cursor());
  await press(page, "ArrowRight", "f", "l", "+", "0");
  if ((await page.locator("header .verdict.broken").count()) === 0) return;
  const start = await cursor();
  await press(page, "v");
  const [from, until] = await page.evaluate(() => window.splitbrain.window());
  const at = await cursor();
  assert.ok(from <= at && at <= until, `${start} ${at}`);
  const most = await page.getAttribute(".handle >> nth=0", "aria-valuemax");
  assert.ok(until - from <= Number(most) * 1e6 + 1e6);
}

async function compared(page) {
  assert.equal(await page.locator("header .verdict").count(), 1);
  assert.equal(await page.locator("[role=alert]").count(), 0);
  if (await page.locator("#matrix").count()) {
    await page.focus("#matrix [role=gridcell][tabindex='0']");
    await press(page, "ArrowRight", "ArrowDown");
    assert.notEqual(await page.textContent("#cell"), "");
  } else {
    await page.setViewportSize({ width: 1366, height: 768 });
    for (const part of ["h1", "#overview table", "#overview .drawing"]) {
      const { y, height } = await page.locator(part).boundingBox();
      assert.ok(y + height <= 768, `${part} ends at ${y + height}`);
    }
  }
  assert.deepEqual(await complaints(page), []);
}
