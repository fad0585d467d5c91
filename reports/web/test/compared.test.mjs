// The built page of a comparison in a real browser: its table, that its parts open and move together, and that it asks
// for nothing.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { assertInSight, Browser, frames, press } from "./browser.mjs";
import { compared, html, swept } from "./compared-sample.mjs";

let browser;
before(async () => (browser = await Browser.launch()));
after(() => browser.close());

const look = (data, test, options) => browser.look(html(data), test, options);
const texts = (page, where) => page.locator(where).allTextContents();

/** Opens parts of the page, as a click on their headings does. */
async function open(page, ...ids) {
  for (const id of ids) await page.locator(`#${id} > summary`).click();
  await frames(page);
}

const told = (page) => page.getAttribute("#seeds svg.scatter", "aria-valuetext");

describe("the first screen", () => {
  test("shows the cells as they are, and a failure has its command", () => {
    const data = compared();
    return look(data, async (page) => {
      assert.equal(await page.textContent("header"), "A crash✓ HoldsOne. Two.");
      assert.deepEqual(await texts(page, "#overview thead th"), ["raft", "pbft"]);
      assert.match(await page.textContent("#overview table"), /Guarantees.*kept.*BROKEN.*Speed.*\(1–2\) 2\.0×no leader/);
      assert.deepEqual(await texts(page, "#failures code"), [data.contenders[1].breaches[0].replay]);
      assert.deepEqual(await texts(page, "#details td"), ["nodes", "<b>4</b>"]);
    });
  });

  test("the names of the rows stay in sight on a phone", () => {
    const data = compared();
    data.overview.tables[0].heads = ["a".repeat(40), "b".repeat(40)];
    return look(data, async (page) => {
      assert.ok(await page.$eval("#overview .scroll", (table) => (table.scrollLeft = 1000) && table.scrollLeft > 100));
      await assertInSight(page, "#overview tbody th bdi");
    }, { width: 390 });
  });

  test("paper has all tables, each with its title", () => {
    const data = compared();
    const [table] = data.overview.tables;
    data.overview.tables = ["small", "medium", "large"].map((title) => ({ ...table, title, heads: [`${title} raft`, "pbft"] }));
    return look(data, async (page) => {
      await page.getByRole("button", { name: "medium" }).click();
      assert.doesNotMatch(await page.innerText("main"), /small raft/);
      await page.emulateMedia({ media: "print" });
      assert.match(await page.innerText("main"), /medium\s+medium raft[^]*small\s+small raft[^]*large\s+large raft/);
    });
  });

  test("another table brings the plot of its contenders", () => {
    const data = compared({ names: ["a", "b", "c", "d"] });
    const [table] = compared().overview.tables;
    data.overview.tables = [{ ...table, title: "small" }, { ...table, title: "large", contenders: [2, 3] }];
    return look(data, async (page) => {
      await page.getByRole("button", { name: "large" }).click();
      await open(page, "seeds");
      assert.deepEqual(await texts(page, "#time text.name"), ["c", "d"]);
      assert.deepEqual(await texts(page, "#seeds select:first-child option"), ["b"]);
    });
  });

  test("a link to a part opens it, and on paper all parts are open", () =>
    look(compared(), async (page) => {
      await page.evaluate(() => (location.hash = "#seeds"));
      await page.reload();
      await page.waitForFunction(() => window.splitbrain?.ready);
      await frames(page);
      assert.ok(await page.locator("#seeds svg.scatter").isVisible());
      assert.equal(await page.locator("#latency path.line").count(), 0);
      await page.evaluate(() => dispatchEvent(new Event("beforeprint")));
      assert.equal(await page.locator("#latency path.line").count(), 2);
      assert.equal(await page.locator("details.part:not([open])").count(), 0);
    }));
});

describe("two contenders", () => {
  const data = compared();

  test("how it was done has all that repeats the comparison", () =>
    look(data, async (page) => {
      await open(page, "method");
      const method = await page.textContent("#method");
      for (const part of [data.scenarios[0].name, "raft and pbft", "0 to 99", data.engine, data.reproduce])
        assert.ok(method.includes(part), part);
      assert.match(await page.title(), /raft, pbft/);
    }));

  test("who kept what, with the commands that replay it", () =>
    look(data, async (page) => {
      assert.match(await page.textContent("#kept > summary"), /4 of 6 expectations met, 1 missed, 1 needs more seeds/);
      await open(page, "kept");
      const rows = await texts(page, "#kept .inside > .scroll tbody tr");
      assert.match(rows[0], /raft.*✓ holds.*100 of 100 passed.*4 clients, kv/s);
      assert.match(rows[1], /pbft.*✗ failed.*97 of 100 passed3 failed/s);
      const findings = await texts(page, "#kept .findings > li");
      assert.ok(findings[0].includes(data.contenders[1].breaches[0].replay));
      assert.match(findings[0], /✗ failed.*agreement.*on 3 of 100 seeds/);
      assert.match(findings[1], /failed, but is not promised here.*linearizable.*on 12 of 100 seeds/);
      await page.locator("#kept .findings > li summary").first().click();
      await frames(page);
      assert.equal(await page.locator("#kept .findings > li").first().locator("code").count(), 3);
      const wishes = await texts(page, "#kept .wishes tbody tr");
      assert.match(wishes[0], /✗ missed/);
      assert.match(wishes[1], /\? needs more seeds/);
      assert.match(wishes[2], /✓ met/);
    }));

  test("keys go through the seeds and hold one fast", () =>
    look(data, async (page) => {
      await open(page, "seeds");
      await page.focus("#seeds svg.scatter");
      await press(page, "ArrowRight", "ArrowRight");
      assert.match(await told(page), /^seed 1: raft .*ms, pbft .*ms$/);
      assert.match(await page.textContent("#tip"), /^seed 1raft/);
      await press(page, "Home", "Enter");
      const seed = await page.textContent("#seeds .one-seed");
      for (const { replay } of data.contenders) assert.ok(seed.includes(`${replay}0`), seed);
      assert.equal(await page.locator("#seeds .one-seed button", { hasText: "Copy" }).count(), 2);
      await press(page, "ArrowUp");
      assert.notEqual(await told(page), "seed 0");
      await press(page, "Escape", "w");
      const widest = data.differences[0].widest;
      assert.ok((await page.textContent("#seeds .one-seed h3")).endsWith(widest));
      assert.ok((await page.textContent("#seeds .one-seed")).includes("This seed has the largest difference."));
    }));

  test("the pointer finds dots, and a click holds one fast", () =>
    look(data, async (page) => {
      await open(page, "seeds");
      await page.locator("#seeds svg.scatter").scrollIntoViewIfNeeded();
      const box = await page.locator("#seeds svg.scatter").boundingBox();
      for (let i = 0; i < 400 && !(await page.locator("#tip").isVisible()); i++) {
        await page.mouse.move(box.x + ((i * 37) % box.width), box.y + ((i * 53) % box.height));
      }
      const found = /^seed (\d+)/.exec(await page.textContent("#tip"))[1];
      await page.mouse.down();
      await page.mouse.up();
      await frames(page);
      assert.ok((await page.textContent("#seeds .one-seed h3")).includes(found));
    }));

  test("percentiles and rates can be read, and lines left out", () =>
    look(data, async (page) => {
      await open(page, "latency");
      const lines = (where) => page.locator(`${where} path.line`).count();
      assert.deepEqual([await lines("#latency"), await lines("#time")], [2, 2]);
      await page.focus("#latency svg[role=slider]");
      await press(page, "End");
      assert.match(
        await page.getAttribute("#latency svg[role=slider]", "aria-valuetext"),
        /^latency, max, raft .*s, pbft .*s$/,
      );
      await page.focus("#time svg[role=slider]");
      await press(page, "Home", "ArrowRight");
      assert.match(await page.textContent("#tip"), /0\.200s to 0\.400s.*raft.*\/s.*seeds with an active fault0%/);
      await page.getByRole("button", { name: "pbft" }).first().click();
      await frames(page);
      assert.deepEqual([await lines("#latency"), await lines("#time")], [1, 1]);
      await page.selectOption("#latency select", { label: "rounds" });
      await frames(page);
      assert.match(await page.textContent("#latency table"), /raft0122444/);
    }));

  test("a key shows the largest difference", () =>
    look(data, async (page) => {
      await press(page, "w");
      assert.ok((await page.textContent("#seeds .one-seed")).includes("This seed has the largest difference."));
      assert.ok(await page.locator("#seeds svg.scatter").isVisible());
    }));

  test("help lists the keys, and both themes are there", () =>
    look(data, async (page) => {
      await press(page, "?");
      assert.match(await page.textContent("#help[open]"), /largest difference/);
      await press(page, "Escape");
      const back = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
      const light = await back();
      await page.getByRole("button", { name: "Light or dark" }).click();
      assert.notEqual(await back(), light);
      await page.emulateMedia({ media: "print" });
      await frames(page);
      assert.equal(await back(), light);
    }));
});

describe("five sizes", () => {
  const data = swept();

  test("growth is drawn with its law and its formula", () =>
    look(data, async (page) => {
      await frames(page);
      assert.match(await page.textContent("#overview #sweep"), /messages by nodes.*linear in nodes.*2\(n − 1\)/s);
      assert.equal(await page.locator("#sweep path.formula").count(), 1);
      await page.focus("#sweep svg[role=slider]");
      await press(page, "ArrowRight");
      assert.equal(await page.textContent("#tip"), "nodes = 3raft6");
      await page.selectOption("#sweep select", { index: 1 });
      assert.deepEqual(await texts(page, "#sweep text.halo"), ["3", "5", "7", "9", "15"]);
    }));

  test("each has its own ground over time, and names do not stand on each other", () =>
    look(data, async (page) => {
      await open(page, "latency", "over-time");
      assert.equal(await page.locator("#time path.line").count(), 5);
      assert.equal(await page.locator("#time path.struck").count(), 5);
      const tops = await page
        .locator("#latency svg[role=slider] text.name")
        .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().top));
      tops.sort((a, b) => a - b).forEach((top, i) => assert.ok(i === 0 || top - tops[i - 1] > 11, `${tops}`));
    }));
});

describe("what is missing is said", () => {
  test("too few seeds", () => {
    const data = compared({ seeds: 5 });
    const without = { ...data, differences: [], values: { seeds: 5, measures: [] } };
    return look(without, async (page) => {
      assert.equal(await page.locator("#seeds").count(), 0);
    });
  });

  test("nobody else", () => {
    const data = compared({ names: ["raft"], seeds: 1, beyond: false });
    return look(data, async (page) => {
      assert.equal(await page.locator("#seeds").count(), 0);
      await open(page, "method");
      assert.match(await page.textContent("#method"), /Seed\s*0/);
    });
  });

  test("values of all seeds, and very large seeds", () => {
    const first = "18446744073709551000";
    const data = compared({ seeds: 100, values: 20, first });
    data.differences[0].widest = "18446744073709551099";
    return look(data, async (page) => {
      await open(page, "method", "seeds");
      assert.match(
        await page.textContent("#method"),
        /18446744073709551000 to 18446744073709551099/,
      );
      assert.match(await page.textContent("#seeds"), /shows the first 20 of 100 seeds/);
      assert.match(await page.textContent("#seeds .one-seed"), /which the chart does not show/);
      assert.ok(
        (await page.textContent("#seeds .one-seed")).includes(`${data.contenders[0].replay}18446744073709551099`),
      );
      await page.focus("#seeds svg.scatter");
      await press(page, "End", "Enter");
      assert.ok(
        (await page.textContent("#seeds .one-seed")).includes(`${data.contenders[1].replay}18446744073709551019`),
      );
    });
  });

  test("no clients, no factor, nothing at all", () => {
    const data = compared();
    for (const one of data.contenders)
      Object.assign(one, {
        clients: 0,
        measures: [],
        fired: [],
        rhythm: { bin: 1, heal: 0, ok: [], ran: [], struck: [] },
      });
    Object.assign(data.differences[0], {
      times: null,
      medians: [0, 0],
      more: [0, 0, 0],
      less: 0,
      equal: 100,
      greater: 0,
    });
    for (const row of data.values.measures[0].of) row.fill(0);
    return look(data, async (page) => {
      for (const part of ["#latency", "#time", "#sweep"]) assert.equal(await page.locator(part).count(), 0);
      await open(page, "kept", "seeds");
      assert.match(await page.textContent("#kept"), /no clients/);
      await page.focus("#seeds svg.scatter");
      await press(page, "ArrowRight");
      assert.match(await told(page), /raft 0s, pbft 0s/);
    });
  });

  test("a contender without clients, and many expectations", () => {
    const data = swept();
    Object.assign(data.contenders[4], { clients: 0, measures: [] });
    for (const one of data.contenders) one.expected = Array.from({ length: 4 }, () => one.expected[0]);
    return look(data, async (page) => {
      await open(page, "over-time", "latency", "kept");
      assert.equal(await page.locator("#time path.line").count(), 4);
      assert.match(await page.textContent("#time"), /raft@nodes-15 had no clients/);
      assert.match(await page.textContent("#latency"), /No samples: raft@nodes-15/);
      assert.equal(await page.locator("#kept .wishes tbody tr").count(), 10);
      await page.getByText("10 more that are met").click();
      await frames(page);
      assert.equal(await page.locator("#kept .wishes tbody tr").count(), 20);
    });
  });

  test("a page that holds no comparison, or a damaged one, says so", async () => {
    const empty = readFileSync(new URL("../compared.html", import.meta.url), "utf8");
    for (const content of [
      html(compared()).replace(/(id="compared">).{3000}/, "$1"),
      empty,
      html({ schema: "other" }),
    ]) {
      const page = await browser.show(`${content}<script>window.splitbrain = { ready: true }</script>`);
      await page.waitForSelector("[role=alert]");
      assert.match(await page.textContent("main"), /damaged|empty template|another splitbrain version/);
      await page.context().close();
    }
  });
});
