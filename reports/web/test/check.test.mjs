// The page of `check --report`. SPLITBRAIN_COMMAND names the program that writes it.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { after, before, describe, it } from "node:test";
import { Browser, complaints, press } from "./browser.mjs";

const command = process.env.SPLITBRAIN_COMMAND;
const MARKUP = "</script><img src=x onerror=alert(1)>";

/** The page of this number of writes, and a read that returns the last but one. */
function stale(writes) {
  const lines = Array.from({ length: writes }, (_, i) => ({ client: i % 3, op: "write", key: MARKUP, value: i, start: 10 * i, end: 10 * i + 5 }));
  lines.push({ client: MARKUP, op: "read", key: MARKUP, value: writes - 2, start: 10 * writes, end: 10 * writes + 5 });
  const input = lines.map((line) => JSON.stringify(line)).join("\n");
  const { status, stdout } = spawnSync(command, ["check", "-", "--report", "-"], { input, encoding: "utf8", maxBuffer: 1 << 26 });
  assert.equal(status, 1);
  return stdout;
}

describe("the page of a recorded history", { skip: command === undefined }, () => {
  let browser;
  before(async () => (browser = await Browser.launch()));
  after(() => browser.close());

  it("marks the conflict, zooms, moves, and shows texts as text", () =>
    browser.look(stale(30), async (page) => {
      const view = () => page.evaluate(() => window.splitbrain.timeline.view);
      assert.equal(await page.locator("svg .conflict").count(), 3);
      assert.ok((await page.locator("#conflict").innerText()).includes(MARKUP));
      await page.getByRole("button", { name: "All", exact: true }).click();
      assert.equal(await page.locator("svg .op").count(), 31);
      await page.locator(".timeline").focus();
      await press(page, "+");
      const [from, until] = await view();
      assert.equal(until - from, 63 / 2);
      await page.locator(".timeline").hover();
      await page.mouse.down();
      await page.mouse.move(300, 300, { steps: 4 });
      await page.mouse.up();
      assert.ok((await view())[0] > from);
      await page.getByLabel("Real time").check();
      assert.ok((await view())[0] > 250);
      assert.deepEqual(await complaints(page), []);
    }));

  it("has the whole conflict on paper, which is narrower than the screen", () =>
    browser.look(stale(30), async (page) => {
      // A browser sends no event when it lays the page out for paper.
      await page.addStyleTag({ content: "main { width: 700px }" });
      const sheet = await page.locator(".timeline").boundingBox();
      for (const bar of await page.locator("svg .conflict rect").all()) {
        const { x, width } = await bar.boundingBox();
        assert.ok(x + width <= sheet.x + sheet.width);
      }
    }));

  it("shows the part of a long history that has the conflict", () =>
    browser.look(stale(30000), async (page) => {
      await page.getByText("20,000 of the 30,001 operations").waitFor();
      await page.getByRole("button", { name: "All", exact: true }).click();
      assert.equal(await page.locator("svg .op").count(), 3);
    }));
});
