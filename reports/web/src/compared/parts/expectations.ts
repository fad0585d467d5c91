// The expectations of the scenario, and what was measured.

import type { Compared, Expected } from "../format";
import { foreign, make, scrolling } from "../../page/dom";
import { count, NAME } from "../../page/words";
import { percentiles, unfolding } from "./names";

/** At first, at most this many met expectations are shown, after all others. */
const MET = 10;
/** At most this many are shown. */
const MOST = 500;

interface Wish {
  one: Expected;
  /** The contender that it is about; null for a comparison. */
  of: string | null;
}

/** Null if the scenario expects nothing. */
export function expectations({ contenders, expected }: Compared): HTMLElement | null {
  const between = expected.map((one): Wish => ({ one, of: null }));
  const found = [
    ...between,
    ...contenders.flatMap(({ name, expected: own }) => own.map((one): Wish => ({ one, of: name }))),
  ];
  if (found.length === 0) return null;
  const order = (met: boolean | null) => (met === false ? 0 : met === null ? 1 : 2);
  found.sort((a, b) => order(a.one.met) - order(b.one.met));
  const first = found.filter(({ one }) => one.met !== true).length + MET;
  const shown = table("Expectations, as a table", found.slice(0, first));
  const part = make("div", {}, make("h3", {}, "Expectations of the scenario"), percentiles(found.map(({ one }) => one.text)), shown);
  const rest = found.slice(first, MOST);
  const more = () => [table("More expectations that are met, as a table", rest)];
  if (rest.length > 0) part.append(unfolding([`${count(rest.length)} more that are met`], more));
  if (found.length > MOST) part.append(make("p", { class: "quiet" }, `and ${count(found.length - MOST)} more`));
  return part;
}

function table(label: string, wishes: Wish[]): HTMLElement {
  const columns = ["Expected", "For", "Measured"].map((name) => make("th", { scope: "col" }, name));
  const head = make("thead", {}, make("tr", {}, make("td"), ...columns));
  const body = make("tbody", {}, ...wishes.map(({ one, of }) => row(one, of)));
  const caption = make("caption", {}, "Expectations, and whether they are met");
  return scrolling(label, make("table", { class: "wishes" }, caption, head, body));
}

function row({ scope, text, measured, met }: Expected, of: string | null): HTMLElement {
  return make(
    "tr",
    {},
    make("td", {}, signOf(met)),
    make("td", {}, make("code", {}, foreign(text, 200))),
    make(
      "td",
      {},
      of === null ? make("span", { class: "quiet" }, "comparison") : foreign(of, NAME),
      scopeOf(scope, of),
    ),
    make("td", {}, foreign(measured, 200)),
  );
}

/** The scope of an expectation for one contender. */
function scopeOf(scope: string, of: string | null): HTMLElement | null {
  const words: Record<string, string> = {
    each: "on each seed",
    all: "for all seeds together",
    holds: "a property that must hold",
    breaks: "a property that must fail",
  };
  if (of === null) return null;
  return make("span", { class: "quiet" }, " ", Object.hasOwn(words, scope) ? words[scope]! : foreign(scope, 40));
}

export function signOf(met: boolean | null): HTMLElement {
  const [kind, mark, word] =
    met === null ? ["unknown", "?", "needs more seeds"] : met ? ["holds", "✓", "met"] : ["broken", "✗", "missed"];
  return make("span", { class: `sign ${kind}` }, make("span", { "aria-hidden": "true" }, mark), ` ${word}`);
}
