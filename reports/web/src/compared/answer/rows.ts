// The rows of a panel: a dot for each contender, with a mark for each seed.

import { quantity } from "../words";
import { draw } from "../../page/svg";
import { make } from "../../page/dom";
import { count, label } from "../../page/words";
import { betterOf } from "./measures";
import type { Names } from "./names";
import type { Result } from "./results";

/** At most this many rows are shown. */
export const ROWS = 8;
/** At most this many seeds have a mark. */
const MARKS = 60;
/** The width of a drawing, in its own units. */
const WIDE = 1000;
/** An outlier may make the axis at most this much longer than the largest median. */
const BEYOND = 2.5;

export function rowsOf(result: Result, names: Names, all: string[]): HTMLElement {
  const { measure, medians, seeds, unit, best, worst } = result;
  const isJudged = worst.length > 0 && betterOf(measure) !== null;
  const top = end(result);
  const table = make("div", { class: "rows", role: "list" });
  const places = shown(result);
  for (const place of places) {
    const value = medians[place];
    const isBest = isJudged && best.includes(place);
    const words = value === null || value === undefined ? "no value" : quantity(unit, value);
    const line = make("div", { class: isBest ? "row best" : "row", role: "listitem" });
    line.append(make("span", { class: "who", title: label(all[place]!, 80) }, names.of(place)));
    line.append(value == null ? make("span") : bar(value, seeds[place]!, top));
    const never = result.open[place] ? make("abbr", { title: `at least ${words}, never ended` }, "≥") : null;
    line.append(make("span", { class: "value" }, never, words));
    table.append(line);
  }
  table.append(...more(medians.length - ROWS));
  return table;
}

/** A line that says how many rows are left out, if any are. */
export function more(rest: number): HTMLElement[] {
  return rest > 0 ? [make("div", { class: "quiet", role: "listitem" }, `and ${count(rest)} more below`)] : [];
}

/** The baseline, the best and the worst are always among the rows. */
function shown({ medians, best, worst }: Result): number[] {
  const first = [0, ...best.slice(0, 1), ...worst.slice(-1)];
  const all = new Set([...first, ...medians.map((_, place) => place)]);
  return [...all].slice(0, ROWS).sort((a, b) => a - b);
}

function end({ medians, seeds }: Result): number {
  const most = medians.reduce<number>((a, b) => Math.max(a, b ?? 0), 0);
  const largest = seeds.reduce((a, values) => values.reduce((x, y) => Math.max(x, y), a), most);
  return Math.min(largest, most * BEYOND) || 1;
}

function bar(value: number, seeds: number[], top: number): SVGSVGElement {
  const x = (one: number) => Math.round((one / top) * WIDE * 0.97) + 8;
  const svg = draw("svg", { viewBox: `0 0 ${WIDE} 20`, preserveAspectRatio: "none", "aria-hidden": "true" });
  const marks = few(seeds).filter((one) => one <= top);
  svg.append(
    draw("path", { class: "stem", d: `M0 10H${x(value)}` }),
    draw("path", { class: "marks", d: marks.map((one) => `M${x(one)} 4V16`).join("") }),
    draw("path", { class: "halo", d: `M${x(value)} 10h0` }),
    draw("path", { class: "dot", d: `M${x(value)} 10h0` }),
  );
  return svg;
}

/** All values, or evenly chosen ones if there are many. */
function few(values: number[]): number[] {
  if (values.length <= MARKS) return values;
  const sorted = [...values].sort((a, b) => a - b);
  return Array.from({ length: MARKS }, (_, i) => sorted[Math.round((i * (sorted.length - 1)) / (MARKS - 1))]!);
}
