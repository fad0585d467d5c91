// The few measures that decide: each is a question, its answer for each contender, and a sentence about the difference.

import type { Compared, Expected, Unit } from "../format";
import { button, foreign, make } from "../../page/dom";
import { count, counted, label } from "../../page/words";
import { signOf } from "../parts/expectations";
import { betterOf, question, type Wording, wordingOf } from "./measures";
import type { Names } from "./names";
import type { Result } from "./results";
import { rowsOf } from "./rows";
import { measureOf } from "./select";
import { survival } from "./survival";

/** At most this many expectations are shown in a panel. */
const WISHES = 2;

export interface Act {
  /** Shows a measure seed by seed. */
  seeds: (measure: string, place: number) => void;
  /** Shows which checks failed. */
  checks: () => void;
}

export function panelOf(measure: string): string {
  return `measure-${measure.replace(/[^a-z0-9]+/g, "-").slice(0, 60)}`;
}

/** A factor in words, with two digits: `5.5`, `16`. */
function multiple(times: number): string {
  return times >= 9.95 ? count(times) : String(Number(times.toFixed(1)));
}

/** `isFirst` adds the checks, if one of them failed. */
export function panels(data: Compared, names: Names, shown: Result[], act: Act, isFirst: boolean): HTMLElement {
  const checks = isFirst ? survival(data, names, act.checks) : null;
  return make("div", { class: "panels" }, checks, ...shown.map((result) => panel(data, names, result, act)));
}

function panel(data: Compared, names: Names, result: Result, act: Act): HTMLElement {
  const { measure, about } = result;
  const title = question(measure) ?? foreign(about || measure, 120);
  const head = make("div", { class: "ask" }, make("h3", { title: label(about, 200) }, title));
  const made = make("article", { class: "panel", id: panelOf(measure), tabindex: "-1" }, head);
  made.append(
    rowsOf(
      result,
      names,
      data.contenders.map(({ name }) => name),
    ),
  );
  const words = make("p", { class: "so" }, ...difference(data, names, result));
  const other = result.apart === null ? 1 : result.apart.to || result.apart.from;
  if (data.differences.some((one) => one.measure === measure && one.with === other)) {
    const more = button("seed by seed", "Show this measure seed by seed", () => act.seeds(measure, other));
    more.className = "link";
    head.append(more);
  }
  made.append(words, ...expectations(data, measure));
  return made;
}

/** `PBFT sends 5.5 times as many messages as Raft, on 10 of 10 seeds.` */
function difference(data: Compared, names: Names, result: Result): (Node | string)[] {
  const { measure, unit, apart, seeds } = result;
  const told = wordingOf(measure);
  const note = noteOf(measure, seeds.some((values) => values.length > 0));
  const words: (Node | string)[] = note === "" ? [] : [`${note} `];
  if (data.differences.length === 0 || seeds.every((values) => values.length === 0)) return words;
  if (apart === null) return [...words, "There is no clear difference."];
  const { from, to, times, less, greater, pairs } = apart;
  const on = `on ${count(Math.max(less, greater))} of ${counted(pairs, "seed")}.`;
  if (times === null) return [...words, `They differ ${on}`];
  const isMore = betterOf(measure) === "more";
  const [who, as] = isMore ? [from, to] : [to, from];
  const much = multiple(isMore ? 1 / times : times);
  const [one, many, rest] = told?.times ?? OTHERS[unit];
  const verb = names.isMany([who]) ? many : one;
  const formula = names.ends === null ? [] : formulaOf(data, measure);
  return [...words, names.of(who), ` ${verb} ${rest.replace("{n}", much)} as `, names.of(as), `, ${on}`, ...formula];
}

function formulaOf({ growth }: Compared, measure: string): (Node | string)[] {
  const closed = growth.find((one) => one.measure === measure)?.lines[0]?.closed ?? null;
  return closed === null ? [] : [" The formula of the protocol is ", foreign(closed.formula, 60), "."];
}

/** What a value is, if the question leaves it open. */
function noteOf(measure: string, isBySeed: boolean): string {
  const of = isBySeed ? "a run, as the median of all runs" : "all seeds";
  const known: Record<string, string> = {
    min: `Each value is the smallest of ${of}.`,
    max: `Each value is the largest of ${of}.`,
    count: "Each value is the number of samples.",
  };
  const statistic = measure.split(".")[1] ?? "";
  return wordingOf(measure)?.note ?? (Object.hasOwn(known, statistic) ? known[statistic]! : "");
}

/** How a difference is said for other measures. */
const OTHERS: Record<Unit, Wording["times"]> = {
  time: ["takes", "take", "{n} times as long"],
  count: ["has", "have", "{n} times as many"],
  ratio: ["has", "have", "{n} times as much"],
};

/** Expectations that compare, and those that were missed; others only if there are none. */
function expectations({ expected, contenders }: Compared, measure: string): HTMLElement[] {
  const of = (one: Expected) => measureOf(one) === measure;
  const own = contenders.flatMap((one) => one.expected).filter(of);
  const between = [...own.filter(({ met }) => met === false), ...expected.filter(of)];
  const found = new Map((between.length > 0 ? between : own).map((one) => [one.text, one]));
  return [...found.values()].slice(0, WISHES).map(({ text, met }) => {
    const words = text.slice(measure.length).replace(/^:?\s*/, "");
    return make("p", { class: "wish" }, "Expected: ", make("code", {}, foreign(words, 80)), " ", signOf(met));
  });
}
