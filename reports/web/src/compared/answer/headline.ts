// The answer in a few large sentences, and the verdict below it.

import { type Compared, type Phrase, runsOf, type Standing } from "../format";
import { foreign, make } from "../../page/dom";
import { verdictBadge } from "../../page/verdicts";
import { count, counted, shown } from "../../page/words";
import type { Names } from "./names";
import { panelOf } from "./panels";

/** At most this many warnings are shown. */
const WARNINGS = 3;
/** An answer with more characters gets smaller letters, and a line for each sentence. */
const SHORT = 130;

/** The simulator writes the answer. `go` shows the panel that supports a part of it. */
export function headline(data: Compared, names: Names, go: (panel: string) => void): HTMLElement {
  const phrase = ({ text, contender, basis }: Phrase): Node | string => {
    if (contender !== undefined) return names.of(contender);
    if (basis === undefined) return shown(text, 200);
    return link(text, ["checks", "alike"].includes(basis) ? basis : panelOf(basis), go);
  };
  const { scenarios, contenders } = data;
  const [only] = scenarios;
  const about = scenarios.length === 1 ? make("p", { class: "about" }, foreign(only!.title || only!.name, 200)) : null;
  const warnings = contenders.flatMap((one) => one.warnings.map((text) => `Warning for ${one.name}: ${text}.`));
  const notes = warnings.slice(0, WARNINGS).map((text) => make("p", { class: "quiet" }, foreign(text, 300)));
  const inLines = (one: Phrase) => (one.text === ". " ? [phrase(one), make("br", {})] : [phrase(one)]);
  const isLong = data.answer.reduce((sum, { text }) => sum + text.length, 0) > SHORT;
  const answer = make("h1", isLong ? { class: "long" } : {}, ...data.answer.flatMap(isLong ? inLines : (one) => [phrase(one)]));
  return make("header", { class: "answer" }, about, answer, lead(data), ...notes);
}

function link(words: string, panel: string, go: (panel: string) => void): HTMLElement {
  const made = make("a", { href: `#${panel}` }, foreign(words));
  made.addEventListener("click", (event) => {
    event.preventDefault();
    go(panel);
  });
  const light = (is: boolean) => () => document.getElementById(panel)?.classList.toggle("lit", is);
  for (const [name, is] of [["pointerenter", true], ["focus", true], ["pointerleave", false], ["blur", false]] as const)
    made.addEventListener(name, light(is));
  return made;
}

/** Promises count first, then expectations. */
function lead(data: Compared): HTMLElement {
  const { contenders, expected } = data;
  const is = (state: Standing["state"]) => contenders.filter((one) => one.standing.state === state).length;
  const wishes = [...expected, ...contenders.flatMap((one) => one.expected)];
  const missed = wishes.filter(({ met }) => met === false).length;
  const badge =
    is("broken") > 0
      ? verdictBadge("broken", "At least one promise was broken.", "Promise broken")
      : missed > 0
        ? verdictBadge("broken", "The result differs from what the scenario expects.", "Not as expected")
        : contenders.some((one) => one.unknown > 0)
          ? verdictBadge("unknown", "At least one check reached its limit before it found an answer.")
          : is("unserved") + is("not-judged") > 0
            ? verdictBadge("not-judged", "No promise was broken, but some were not put to the test.", "Not all judged")
            : verdictBadge("holds", "All promises were kept on every seed.", "Promises kept");
  const words = ["A promise is what a protocol guarantees under these faults."];
  if (contenders.length > 1)
    words.unshift(`${contenders.length === 2 ? "Both" : "All"} had the same ${seedsOf(data)}, faults and clients.`);
  const wished = counted(missed, "expectation");
  if (missed > 0) words.unshift(`${wished} of the scenario ${missed === 1 ? "was" : "were"} missed.`);
  return make("div", { class: "lead" }, badge, make("p", {}, words.join(" ")));
}

function seedsOf({ contenders }: Compared): string {
  const seeds = Math.min(...contenders.map(runsOf));
  return seeds === 1 ? "seed" : `${count(seeds)} seeds`;
}

