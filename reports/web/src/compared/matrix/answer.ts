// The answer of the matrix in a few sentences: broken promises, which protocols guarantee the most, and what no protocol survives.

import type { Cell, Matrix } from "../format";
import { identifier, properName } from "./names";
import { make } from "../../page/dom";
import { verdictBadge } from "../../page/verdicts";
import { count, counted } from "../../page/words";
import { inList } from "../parts/names";
import type { Grid } from "./grid";

/** At most this many names are listed. */
const NAMED = 4;

export function matrixAnswer(data: Matrix, grid: Grid): HTMLElement {
  const { broken } = grid;
  const title = make("h1", {}, ...promises(data, grid), ...survivors(data, grid), ...deadly(data, grid));
  const badge =
    broken.length > 0
      ? verdictBadge("broken", "At least one protocol broke a promise.", counted(broken.length, "broken promise"))
      : verdictBadge("holds", "Every protocol kept all its promises.", "All promises kept");
  const words =
    `Each cell shows one protocol under one class of faults, on ${counted(data.count, "seed")}. ` +
    "A promise is what a protocol guarantees under these faults.";
  return make("header", { class: "answer" }, title, make("div", { class: "lead" }, badge, make("p", {}, words)));
}

function promises({ rows, faults }: Matrix, grid: Grid): (Node | string)[] {
  const { broken } = grid;
  if (broken.length === 0) return [];
  const cells = broken.map(([row, column]) => {
    const words = [properName(rows[row]!.protocol), " under ", identifier(faults[column]?.name ?? "?")];
    return grid.link(row, column, ...words);
  });
  return [broken.length === 1 ? "A promise is broken: " : "Promises are broken: ", inList(cells, NAMED), ". "];
}

/** The columns whose faults had an effect on some protocol. */
export function struck({ rows, faults }: Matrix): number[] {
  const isStruck = (cell: Cell | undefined) => applies(cell) && (cell?.struck ?? 0) > 0;
  return faults.flatMap((_, j) => (rows.some(({ cells }) => isStruck(cells[j])) ? [j] : []));
}

function applies(cell: Cell | undefined): boolean {
  return cell !== undefined && cell.state !== "none";
}

/** The protocols that guarantee the most. Others may survive because they store nothing that they could lose. */
function survivors(data: Matrix, grid: Grid): (Node | string)[] {
  const columns = struck(data);
  const isKept = (cell: Cell | undefined) => cell?.state === "live" && cell.promises.safe && cell.promises.live;
  const lives = data.rows.map(({ cells }) => columns.filter((j) => isKept(cells[j])).length);
  const most = Math.max(0, ...lives);
  if (most === 0) return [];
  const best = data.rows.flatMap((row, i) => (lives[i] === most ? [grid.link(i, 0, properName(row.protocol))] : []));
  const verb = best.length === 1 ? "guarantees" : "guarantee";
  const kinds = counted(columns.length, "class", "classes");
  return [inList(best, NAMED), ` ${verb} service under the most faults: ${count(most)} of ${kinds}. `];
}

/** The classes that no protocol survives, or else the one that the fewest survive. Only affected protocols count. */
function deadly(data: Matrix, grid: Grid): (Node | string)[] {
  const columns = struck(data).map((j) => ({
    j,
    live: data.rows.filter(({ cells }) => cells[j]?.state === "live").length,
    affected: data.rows.filter(({ cells }) => applies(cells[j])).length,
  }));
  const harmful = columns.filter(({ live, affected }) => live < affected);
  if (harmful.length === 0) return [];

  // Of the classes with equally few survivors, the hardest stops the most protocols.
  const least = Math.min(...harmful.map(({ live }) => live));
  const fewest = harmful.filter(({ live }) => live === least);
  const most = Math.max(...fewest.map(({ affected }) => affected));
  const worst = least === 0 ? fewest : fewest.filter(({ affected }) => affected === most);
  const names = worst.map(({ j }) => grid.link(0, j, identifier(data.faults[j]!.name)));
  const which = worst.some(({ affected }) => affected < data.rows.length) ? "affected " : "";
  if (least === 0) return [`No ${which}protocol survives `, inList(names, NAMED), "."];
  const [are, each] = names.length === 1 ? ["is", "it"] : ["are", "each"];
  const some = `: ${count(least)} of ${count(most)} ${which && "affected protocols "}survive ${each}.`;
  return [`The hardest ${are} `, inList(names, NAMED), some];
}
