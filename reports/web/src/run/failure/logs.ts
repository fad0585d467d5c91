// The logs of the nodes after a step, with one column for each index.

import { foreign, make, scrolling } from "../../page/dom";
import { count, label } from "../../page/words";
import { laneName } from "../describe";
import type { Run } from "../model/run";
import type { Entry, Logs } from "./format";

/** A row with more characters gets smaller letters and wraps its cells, so that all columns stay in sight. */
const ROOMY = 28;

/** `number` is the number of the step in the story. */
export function logGrid(run: Run, { about, columns, rows }: Logs, number: number): HTMLElement {
  const isCommitted = columns.map((_, column) => rows.some(({ cells }) => cells[column]?.isCommitted));

  const heads = columns.map((index) => make("th", { scope: "col" }, count(index)));
  const lines = rows.map(({ lane, cells }) => {
    const name = make("th", { scope: "row" }, laneName(run, lane));
    return make("tr", {}, name, ...cells.map((entry, column) => cell(entry, isCommitted[column]!)));
  });
  const table = make("table", {}, make("thead", {}, make("tr", {}, make("td"), ...heads)), make("tbody", {}, ...lines));

  const letters = rows.map(({ cells }) => cells.map((entry) => entry?.label ?? "").join("").length);
  table.classList.toggle("crowded", letters.some((length) => length > ROOMY));

  const key = make("p", { class: "quiet" }, foreign(about, 200));
  if (table.querySelector(".committed") !== null) key.append("; bold: committed");
  if (table.querySelector(".missing") !== null) key.append("; dashed: missing");

  return make("div", { class: "loggrid" }, make("h2", {}, `The logs after step ${number}`), " ", key, scrolling("The logs", table));
}

function cell(entry: Entry | null, isCommittedAnywhere: boolean): HTMLElement {
  if (entry === null) return make("td", isCommittedAnywhere ? { class: "missing", title: "Missing here, but committed on another node" } : {});

  const title = `${label(entry.label, 200)}: ${entry.isCommitted ? "committed" : "not committed"}`;
  return make("td", { class: entry.isCommitted ? "entry committed" : "entry", title }, make("bdi", {}, label(entry.label, 40)));
}
