// The survival matrix: every protocol against every class of faults.

import type { Matrix } from "../format";
import { bar } from "../bar";
import { content, type Fold, fold, scrollTo, section } from "../folds";
import { seedRange } from "../words";
import { command } from "../../page/command";
import { foreign, make } from "../../page/dom";
import { page } from "../../page/start";
import { count, counted } from "../../page/words";
import { matrixAnswer, struck } from "./answer";
import { cellDetails } from "./cell";
import { Grid } from "./grid";
import { legend, signs } from "./legend";

const HOW = [
  "Each cell summarizes simulated runs of one protocol under one class of faults, one run per seed. The symbol is " +
    "the measured result, and the frame shows what the protocol promises. A cell in which a promise is broken is marked.",
  "Safe means that no safety property failed: for example, no two values were chosen, and no confirmed write was lost. " +
    "Live means that clients were also served, during the faults and after all faults were over (healed). A result " +
    "that the protocol does not promise to avoid is not a bug.",
];

const KEYS: [string, string][] = [
  ["← → ↑ ↓", "next cell; its details appear beside or below the matrix"],
  ["Home End", "first or last class of faults"],
  ["Tab", "leave the matrix and go to the command that repeats the run"],
  ["n", "next broken promise"],
  ["? h", "show this list"],
];

/** With fewer pixels of them in the window, the details count as out of sight. */
const SEEN = 120;

export function matrix(data: Matrix): void {
  document.title = "Survival matrix";
  const grid = new Grid(data);
  const details = cellDetails(grid);
  // On a small window the details are below the matrix, perhaps out of sight.
  grid.element.addEventListener("click", () => {
    if (details.getBoundingClientRect().top > innerHeight - SEEN) scrollTo(details, "nearest");
  });
  const both = make("div", { class: "beside-matrix" }, grid.element, details);
  const part = section("matrix", "Protocols and faults", signs(data), both);
  const about = make("span", {}, "survival matrix, ", size(data));
  const { element, help } = bar(about, KEYS, { n: () => grid.nextBroken() });
  const folds = make("div", { class: "parts" }, ...parts(data).map((one) => one.element));
  page().replaceChildren(element, matrixAnswer(data, grid), part, folds, help);
}

/** Counts the classes as the answer does, without a column that has no faults. */
function size(data: Matrix): string {
  const classes = counted(struck(data).length, "class of faults", "classes of faults");
  return `${counted(data.rows.length, "protocol")} and ${classes}`;
}

function parts(data: Matrix): Fold[] {
  const frames = fold("signs", "Symbols and frames", "what a cell shows", () => {
    const part = content(...HOW);
    part.append(legend());
    return part;
  });
  const words = fold("classes", "Descriptions", "of each class of faults and each protocol", () => classes(data));
  const done = fold("method", "Method", "seeds, version, and the command that repeats it", () => method(data));
  return [frames, words, done];
}

function method(data: Matrix): HTMLElement {
  const list = make("dl", { class: "facts" });
  const fact = (name: string, ...value: (Node | string)[]) =>
    list.append(make("div", {}, make("dt", {}, name), make("dd", {}, ...value)));
  fact("Seeds", `${seedRange(data.first, data.count)} (${count(data.count)} for each cell)`);
  fact("Cells", results(data));
  fact("splitbrain version", foreign(data.engine));
  return make("div", { class: "inside" }, list, command(data.reproduce, "repeats this matrix", "Repeat this matrix:"));
}

/** The number of cells with each result. */
function results({ rows }: Matrix): string {
  const cells = rows.flatMap((row) => row.cells);
  const words = { live: "live", blocked: "blocked", unsafe: "unsafe", unknown: "undecided", none: "not applicable" };
  const found = Object.entries(words).flatMap(([state, word]) => {
    const many = cells.filter((cell) => cell.state === state).length;
    return many > 0 ? [`${count(many)} ${word}`] : [];
  });
  return found.join(", ") || "none";
}

/** Descriptions of the classes of faults and of the protocols. */
function classes({ faults, rows }: Matrix): HTMLElement {
  const list = (name: string, entries: [string, string, string][]) => {
    const made = make("dl", { class: "sentences" });
    for (const [term, about, more] of entries) {
      const under = more === "" ? null : make("div", { class: "under" }, foreign(more, 200));
      made.append(make("div", {}, make("dt", {}, foreign(term, 60)), make("dd", {}, foreign(about, 400), under)));
    }
    return make("div", {}, make("h3", {}, name), made);
  };
  const columns = list(
    "Classes of faults",
    faults.map(({ name, about }) => [name, about, ""]),
  );
  const protocols = list(
    "Protocols",
    rows.map(({ protocol, about, setting }) => [protocol, about, setting]),
  );
  return make("div", { class: "inside two" }, columns, protocols);
}
