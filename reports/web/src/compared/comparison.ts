// The page of a comparison: a table and a plot, and everything else in parts that open.

import { Choice, DRAWN } from "./choice";
import type { Compared, Expected, Results } from "./format";
import { type Fold, fold, section } from "./folds";
import { curves, hasCurves } from "./parts/curves";
import { kept } from "./parts/kept";
import { method } from "./parts/method";
import { inList } from "./parts/names";
import { failures, results } from "./parts/results";
import { hasRhythm, rhythm } from "./parts/rhythm";
import { type Seeds, seeds } from "./parts/seeds";
import { sweep } from "./parts/sweep";
import { bar } from "./bar";
import { button, foreign, make } from "../page/dom";
import { page } from "../page/start";
import { tables } from "../page/tables";
import { verdictBadge } from "../page/verdicts";
import { count, counted, label } from "../page/words";

/** The group of the rows that the first table leaves out. */
const OTHERS = "All others";

const KEYS: [string, string][] = [
  ["Tab", "next link, button, chart or table"],
  ["Enter", "on a dot: select its seed"],
  ["← →", "in a chart: read the previous or next values; on the dots: previous or next seed"],
  ["↑ ↓", "on the dots: seed with the next larger or smaller difference"],
  ["Home End", "first or last value"],
  ["w", "select the seed with the largest difference"],
  ["Esc", "close this list, or clear the selected seed"],
  ["? h", "show this list"],
];

export function comparison(data: Compared): void {
  const { title, verdict, sentences, plots, notes } = data.overview;
  document.title = `${data.contenders.slice(0, 4).map(({ name }) => label(name)).join(", ")} compared`;
  // Only the columns of the first table differ from the first contender along one axis.
  data.differences = data.differences.filter((one) => data.overview.tables[0]!.contenders.includes(one.with));
  const choice = new Choice(data);
  const charts: [isKnown: boolean, ...Parameters<typeof fold>][] = [
    [plots.length > 0, "sweep", "Parameter sweep", "", () => sweep(plots)],
    [hasRhythm(data), "over-time", "Throughput over time", "and when faults were active", () => rhythm(choice)],
    [hasCurves(data), "latency", "Latency and other distributions", "percentiles", () => curves(choice)],
  ];
  const [plot, ...more] = charts.filter(([isKnown]) => isKnown);
  let drawn: Seeds | null = null;
  const dots = fold("seeds", "Seed by seed", "one metric, with a dot for each seed", () => (drawn = seeds(choice)).part);
  const { main, others, commands, unchosen } = sheets(choice);
  const folds: Fold[] = [
    fold("others", "All other metrics", "", () => others),
    fold("kept", "Promises and expectations", expected(data), () => kept(data)),
    ...(data.differences.length > 0 ? [dots] : []),
    ...more.map(([, ...part]) => fold(...part)),
    fold("method", "Method", "seeds, and the command that repeats it", () => method(data)),
  ];
  const toWidest = () => {
    if (folds.includes(dots)) dots.show();
    drawn?.toWidest();
  };
  const about = make("span", {}, inList(data.scenarios.map(({ name }) => foreign(name, 60)), 3), `, ${counted(data.count, "seed")}`);
  const { element, help } = bar(about, KEYS, { w: toWidest, Escape: () => choice.set({ pinned: -1 }) });
  const lead = make("div", { class: "lead" }, verdictBadge(verdict, ""), make("p", {}, foreign(sentences.join(" "), 600)));
  const beside = make("div", {}, plot?.[4]() ?? null, ...notes.map((note) => make("p", { class: "under" }, foreign(note, 600))));
  page().classList.add("wide");
  page().replaceChildren(
    element,
    make("header", { class: "brief" }, make("h1", {}, foreign(title, 300)), lead),
    section("overview", "Results", main, beside),
    commands,
    unchosen,
    tables("details", data.details) ?? "",
    make("div", { class: "parts" }, ...folds.map((one) => one.element)),
    help,
  );
  // A link to a part opens it.
  folds.find((one) => `#${one.element.id}` === location.hash)?.show();
}

/** The parts that show the chosen table. Paper has no buttons, so it also has the `unchosen` tables. */
function sheets(choice: Choice): Record<"main" | "others" | "commands" | "unchosen", HTMLElement> {
  const { tables: all, legend } = choice.data.overview;
  const [table, others, commands] = [make("div"), make("div", { class: "inside" }), make("div", { id: "failures" })];
  const [title, unchosen] = [make("h3", { class: "on-paper" }), make("div", { class: "on-paper" })];
  const whole = (one: Results) => [make("h3", {}, foreign(one.title, 200)), results("Table of results", one.heads, one.rows), ...failures(one)];
  const show = (one: Results) => {
    title.replaceChildren(foreign(one.title, 200));
    unchosen.replaceChildren(...all.filter((other) => other !== one).flatMap(whole));
    table.replaceChildren(results("Table of results", one.heads, one.rows.filter(({ group }) => group !== OTHERS)));
    others.replaceChildren(results("Table of other metrics", one.heads, one.rows.filter(({ group }) => group === OTHERS)));
    commands.replaceChildren(...failures(one));
    buttons.forEach((made, i) => made.setAttribute("aria-pressed", String(all[i] === one)));
    choice.set({ drawn: new Set(one.contenders.slice(0, DRAWN)) });
  };
  const buttons = all.map((one) => button(label(one.title, 80), "Show this table", () => show(one)));
  all.slice(0, 1).forEach(show);
  const tabs = all.length > 1 ? make("div", { class: "chips" }, ...buttons) : null;
  return { main: make("div", {}, tabs, tabs && title, table, make("p", { class: "under" }, foreign(legend, 600))), others, commands, unchosen };
}

/** `4 of 6 expectations met, 1 missed, 1 needs more seeds` */
function expected({ contenders, expected: between }: Compared): string {
  const all = [...between, ...contenders.flatMap((one) => one.expected)];
  const many = (is: Expected["met"]) => all.filter(({ met }) => met === is).length;
  if (all.length === 0) return "for each protocol or variant";
  const words = [`${count(many(true))} of ${counted(all.length, "expectation")} met`];
  if (many(false) > 0) words.push(`${count(many(false))} missed`);
  if (many(null) > 0) words.push(`${count(many(null))} ${many(null) === 1 ? "needs" : "need"} more seeds`);
  return words.join(", ");
}
