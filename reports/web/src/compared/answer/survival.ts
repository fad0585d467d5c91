// The panel that shows who passes all checks, and what failed.

import type { Compared } from "../format";
import { command } from "../../page/command";
import { button, foreign, make } from "../../page/dom";
import { count, counted, label } from "../../page/words";
import { inList } from "../parts/names";
import { type Check, checkOf, faultsOf } from "./checks";
import { CHECKS, isTradeOff } from "./claims";
import type { Names } from "./names";
import { more, ROWS } from "./rows";

const SIGNS: Record<Check["state"], string> = { passed: "✓", broken: "✗", failed: "✗", unknown: "?" };
const FAILED = { broken: "Broken: ", failed: "Failed, but not promised here: ", unknown: "Undecided: ", passed: "" };

/** `show` shows the failed checks of all. Null if all passed. */
export function survival(data: Compared, names: Names, show: () => void): HTMLElement | null {
  const checks = data.contenders.map(checkOf);
  const worst = ["broken", "failed", "unknown"].flatMap((state) => checks.filter((one) => one.state === state))[0];
  if (worst === undefined) return null;
  const isAny = data.contenders.some(({ fired }) => fired.length > 0);
  const title = make("h3", {}, isAny && !isTradeOff(data) ? `Does it survive ${faultsOf(data)}?` : "Does it pass all checks?");
  const rows = make("div", { class: "rows", role: "list" });
  for (const place of shown(checks)) rows.append(row(checks[place]!, names.of(place), data.count));
  rows.append(...more(checks.length - ROWS));
  const all = button("Show what failed", "Show the failed checks and how to repeat them", show);
  all.className = "link";
  const properties = inList(
    worst.properties.map((name) => foreign(name, 40)),
    4,
  );
  const words = make("p", { class: "so" }, FAILED[worst.state], properties, ". ", all);
  const first = data.contenders.flatMap(({ breaches }) => breaches).find(({ promised }) => promised);
  const repeat = first === undefined ? null : command(first.replay, `repeats seed ${label(first.seed)}`);
  return make("article", { class: "panel", id: CHECKS, tabindex: "-1" }, title, rows, words, repeat);
}

/** If there are many, those that failed are shown first. */
function shown(checks: Check[]): number[] {
  const places = checks.map((_, place) => place);
  const isFailed = (place: number) => Number(checks[place]!.state !== "passed");
  const sorted = [...places].sort((a, b) => isFailed(b) - isFailed(a) || a - b);
  return sorted.slice(0, ROWS).sort((a, b) => a - b);
}

function row(check: Check, name: HTMLElement, seeds: number): HTMLElement {
  const sign = make("span", { class: `mark ${check.state}`, "aria-hidden": "true" }, SIGNS[check.state]);
  const kind = check.state === "passed" ? "row best" : "row";
  const told = make("span", { class: "told" }, sign, result(check, seeds));
  return make("div", { class: kind, role: "listitem" }, make("span", { class: "who" }, name), told);
}

function result({ state, seeds }: Check, all: number): string {
  const on = `on ${count(seeds)} of ${counted(all, "seed")}`;
  if (state === "passed") return "passes all checks";
  return { broken: `breaks a promise ${on}`, failed: `fails ${on}`, unknown: `undecided ${on}` }[state];
}
