// The page of a recorded history: the verdict, the operations on a timeline, and the conflict.

import "../page/style.css";
import "./style.css";
import { button, foreign, make, scrolling, section } from "../page/dom";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { mountTip } from "../page/tip";
import { count } from "../page/words";
import { controls } from "./controls";
import { type Cited, type Data, place } from "./format";
import { Timeline } from "./timeline";

/** The maximum number of rows of a table. */
const LISTED = 200;

function header({ checked, word, size, remarks }: Data): HTMLElement {
  return make(
    "header",
    {},
    make("div", { class: "headline" }, make("span", { class: `verdict ${checked.verdict}` }, word), make("h1", {}, foreign(checked.file, 200))),
    make("p", { class: "quiet" }, `${checked.model}, ${checked.level} · ${size}`),
    make("p", { class: "reason" }, checked.why),
    ...remarks.map((remark) => make("p", { class: "quiet" }, remark)),
  );
}

function operations({ checked, bars }: Data, timeline: Timeline): HTMLElement {
  const part = section(
    "operations",
    "Operations",
    "Each row is a client. Each bar is an operation, from its call to its response. The checker looks for a sequential order of the operations that explains all results. A number such as #3 is the position in the longest valid order that it found.",
    "Drag or use the arrow keys to move. Zoom with + and −, a double click, or Ctrl and the wheel.",
  );
  const kinds = { conflict: "in the conflict", ordered: "in the longest valid order", ok: "succeeded", unknown: "result unknown", fail: "failed" };
  const legend = Object.entries(kinds).map(([kind, words]) => make("span", {}, make("i", { class: `op ${kind}` }), words));
  part.append(controls(timeline), timeline.frame, make("p", { class: "tools quiet" }, ...legend));
  const drawn = bars.filter((bar) => bar.status !== "fault").length;
  if (drawn < checked.operations) part.append(make("p", { class: "quiet" }, `This report shows ${count(drawn)} of the ${count(checked.operations)} operations.`));
  return part;
}

/** Adds a table with the end of a list that has `all` operations. */
function addTable(part: HTMLElement, listed: Cited[], all: number, timeline: Timeline): void {
  const shown = listed.slice(-LISTED);
  const row = (one: Cited): HTMLElement => {
    const show = button(place(one), "Show it in the timeline", () => {
      timeline.focus([one.index]);
      timeline.frame.focus();
    });
    return make("tr", {}, ...[show, foreign(one.client), foreign(one.text, 400)].map((cell) => make("td", {}, cell)));
  };
  const head = make("tr", {}, ...["In the file", "Client", "Operation"].map((name) => make("th", { scope: "col" }, name)));
  if (shown.length < all) part.append(make("p", { class: "quiet" }, `The last ${count(shown.length)} of ${count(all)} operations.`));
  part.append(scrolling(`Table of the ${part.id}`, make("table", {}, make("thead", {}, head), make("tbody", {}, ...shown.map(row)))));
  if (all > 0) page().append(part);
}

start("history", async () => {
  const data = await load<Data>("check", "history", ["splitbrain.check-page/1"]);
  const { conflict, order, file } = data.checked;
  document.title = `${data.word}: ${file}`;
  mountTip();
  const timeline = new Timeline(data);
  page().append(header(data), operations(data, timeline));
  const cited = new Map(data.bars.map(({ operation }) => [operation.index, operation]));
  const ordered = order.slice(-LISTED).flatMap((index) => cited.get(index) ?? []);
  addTable(section("conflict", "Conflict", "These operations show the violation."), conflict, conflict.length, timeline);
  addTable(section("order", "Longest valid order", "Executed one at a time in this order, the operations before the conflict return the results that were recorded."), ordered, order.length, timeline);
  timeline.focus();
  return { timeline };
});
