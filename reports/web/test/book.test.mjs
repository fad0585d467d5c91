// The manual as a book. SPLITBRAIN_BOOK names the folder that `scripts/book.py` writes.

import assert from "node:assert/strict";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Browser } from "./browser.mjs";

const book = process.env.SPLITBRAIN_BOOK;

/** The ids and the links of a page. It runs in the browser. */
function parse(html) {
  const page = new DOMParser().parseFromString(html, "text/html");
  const all = (name) => Array.from(page.querySelectorAll(`[${name}]:not(base)`), (one) => one.getAttribute(name));
  return { ids: all("id"), links: [...all("href"), ...all("src")] };
}

describe("the book", { skip: book === undefined }, () => {
  let browser, page;
  before(async () => {
    browser = await Browser.launch();
    page = await browser.browser.newPage({ offline: true });
    await page.goto(pathToFileURL(join(book, "index.html")).href);
  });
  after(() => browser.close());

  it("has no dead link", async () => {
    const pages = new Map();
    for (const name of readdirSync(book, { recursive: true }).filter((one) => one.endsWith(".html"))) {
      pages.set(join(book, name), await page.evaluate(parse, readFileSync(join(book, name), "utf8")));
    }
    assert.ok(pages.size > 44, `${pages.size} pages`);
    const isDead = (url) => {
      if (url.protocol !== "file:") return false;
      const file = fileURLToPath(url);
      const hasAnchor = url.hash === "" || pages.get(file)?.ids.includes(decodeURIComponent(url.hash.slice(1)));
      return !(file.startsWith(book) && existsSync(file) && hasAnchor);
    };
    const dead = [...pages].flatMap(([file, { links }]) =>
      links.filter((link) => isDead(new URL(link, pathToFileURL(file)))).map((link) => `${file}: ${link}`),
    );
    assert.deepEqual(dead, []);
  });

  it("finds a word without a server", async () => {
    await page.click("#mdbook-search-toggle");
    await page.waitForFunction(() => window.search?.index);
    await page.locator("#mdbook-searchbar").pressSequentially("sbatch");
    await page.click('#mdbook-searchresults a[href*="ci.html?highlight=sbatch"]');
    assert.equal(await page.locator("main mark").first().innerText(), "sbatch");
  });
});
