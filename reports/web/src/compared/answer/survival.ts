// The panel that shows who passes all checks, and what failed.

import { type Compared, runsOf, type Standing } from "../format";
import { command } from "../../page/command";
import { button, foreign, make } from "../../page/dom";
import { count, counted, label } from "../../page/words";
import { inList } from "../parts/names";
import { faultsOf, isTradeOff } from "./checks";
import type { Names } from "./names";
import { more, ROWS } from "./rows";

const SIGNS: Record<Standing["state"], string> = { passed: "✓", broken: "✗", missed: "✗", failed: "✗", unserved: "✗", unknown: "?", "not-judged": "–" };
const FAILED: Record<Standing["state"], string> = {
  broken: "Broken: ",
  missed: "Required by the scenario, but not met: ",
  failed: "Failed, but not promised here: ",
  unserved: "Clients waited in vain after the faults",
  unknown: "Undecided: ",
  "not-judged": "Not judged: ",
  passed: "",
};

/** `show` shows the failed checks of all. Null if all passed. */
export function survival(data: Compared, names: Names, show: () => void): HTMLElement | null {
  const checks = data.contenders.map(({ standing }) => standing);
  const worst = ["broken", "missed", "failed", "unserved", "unknown", "not-judged"].flatMap((state) => checks.filter((one) => one.state === state))[0];
  if (worst === undefined) return null;
  const isAny = data.contenders.some(({ fired }) => fired.length > 0);
  const title = make("h3", {}, isAny && !isTradeOff(data) ? `Does it survive ${faultsOf(data)}?` : "Does it pass all checks?");
  const rows = make("div", { class: "rows", role: "list" });
  for (const place of shown(checks)) rows.append(row(checks[place]!, names.of(place), runsOf(data.contenders[place]!)));
  rows.append(...more(checks.length - ROWS));
  const all = button("Show what failed", "Show the failed checks and how to repeat them", show);
  all.className = "link";
  const properties = inList(
    worst.properties.map((name) => foreign(name, 40)),
    4,
  );
  const isEmpty = worst.state === "not-judged" && worst.properties.length === 0;
  const what = isEmpty ? ["Not judged: ", foreign(worst.headline, 300)] : [FAILED[worst.state], properties];
  const words = make("p", { class: "so" }, ...what, ". ", all);
  const first = data.contenders.flatMap(({ breaches }) => breaches).find(({ promised }) => promised);
  const repeat = first === undefined ? null : command(first.replay, `repeats seed ${label(first.seed)}`);
  return make("article", { class: "panel", id: "checks", tabindex: "-1" }, title, rows, words, repeat);
}

/** If there are many, those that failed are shown first. */
function shown(checks: Standing[]): number[] {
  const places = checks.map((_, place) => place);
  const isFailed = (place: number) => Number(checks[place]!.state !== "passed");
  const sorted = [...places].sort((a, b) => isFailed(b) - isFailed(a) || a - b);
  return sorted.slice(0, ROWS).sort((a, b) => a - b);
}

function row(check: Standing, name: HTMLElement, seeds: number): HTMLElement {
  const sign = make("span", { class: `mark ${check.state}`, "aria-hidden": "true" }, SIGNS[check.state]);
  const kind = check.state === "passed" ? "row best" : "row";
  const told = make("span", { class: "told" }, sign, result(check, seeds));
  return make("div", { class: kind, role: "listitem" }, make("span", { class: "who" }, name), told);
}

function result({ state, seeds }: Standing, all: number): string {
  const on = `on ${count(seeds)} of ${counted(all, "seed")}`;
  if (state === "passed") return "passes all checks";
  if (all === 0) return "did not run";
  if (state === "not-judged") return "was not judged in all checks";
  if (state === "missed") return "fails a requirement";
  if (state === "unserved") return `never serves again ${on}`;
  return { broken: `breaks a promise ${on}`, failed: `fails ${on}`, unknown: `undecided ${on}` }[state];
}
