// Tables whose cells are ready to show.

import { foreign, make, scrolling } from "./dom";
import { label } from "./words";

export interface Table {
  title: string;
  heads: string[];
  /** A cell can have several lines. A row with only its first cell is the heading of the rows below it. */
  rows: string[][];
  notes: string[];
}

/** The most characters of a cell that stays on one line, and of any text. */
const [SHORT, MOST] = [24, 2000];

export function tables(id: string, all: Table[] = []): HTMLElement | null {
  return all.length === 0 ? null : make("div", { id, class: "tables" }, ...all.map(table));
}

function table({ title, heads, rows, notes }: Table): HTMLElement {
  const classes = heads.map((_, i) => classOf(rows.map((row) => row[i] ?? "")));
  const cell = (text: string, i: number) => make("td", { class: classes[i] ?? "" }, ...linesOf(text));
  const head = (text: string, i: number) => (text === "" ? make("td") : make("th", { scope: "col", class: classes[i]! }, foreign(text)));
  const body = make("tbody", {}, ...rows.map((row) => make("tr", isHeading(row) ? { class: "heading" } : {}, ...row.map(cell))));
  return make(
    "div",
    {},
    make("h2", {}, foreign(title, 200)),
    scrolling(`Table: ${label(title, 200)}`, make("table", {}, make("thead", {}, make("tr", {}, ...heads.map(head))), body)),
    ...notes.map((note) => make("p", { class: "quiet" }, foreign(note, MOST))),
  );
}

function linesOf(text: string): HTMLElement[] {
  return text.split("\n").map((line) => make("div", {}, foreign(line, MOST)));
}

function isHeading(row: string[]): boolean {
  return row.slice(1).every((text) => text === "");
}

function classOf(column: string[]): string {
  if (column.some((text) => text.length > SHORT)) return "prose";
  return column.every((text) => /^[\d\s.,–-]*([nµum]?s|min)?$/.test(text)) ? "figure" : "";
}
