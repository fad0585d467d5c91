// The opening of the page: what happened in one sentence, and the command that repeats the run.

import type { Finding, Origin } from "../format";
import type { Cursor } from "../cursor";
import { sentence } from "../describe";
import { type Run, violated } from "../model/run";
import { toggleTheme } from "../../page/colours";
import { command } from "../../page/command";
import { button, foreign, make, quoted } from "../../page/dom";
import { verdictBadge } from "../../page/verdicts";
import { count, counted, label, plainLines, shown } from "../../page/words";

const SENTENCES = {
  holds: "The protocol kept all its promises in this run.",
  broken: "The protocol broke at least one promise in this run.",
  unknown: "No check failed, but at least one reached its limit before it had a result.",
  "not-judged": "This run could not show whether the protocol keeps its promises.",
} as const;

/** A reason that is longer is cut at the end of a clause, and the rest follows in smaller letters. */
const HEADLINE = 130;
/** The most kinds of fault that are named. */
const MOST_KINDS = 4;

/** `more` follows the sentence and the command. */
export function header(cursor: Cursor, origin: Origin, ...more: (HTMLElement | null)[]): HTMLElement {
  const { run } = cursor;
  const { head } = run.page;
  const broken = violated(run);
  const name = shown(head.title || head.scenario, 300);
  // The title of a scenario that demonstrates a failure says best what the failure means.
  const isShown = isDemonstration(run);
  const [title, rest] = broken === undefined ? [name, result(run)] : isShown ? [name, sentence(run, shown(plainLines(broken.why).join(" "), 1000))] : reason(run, broken);

  return make(
    "header",
    {},
    verdictLine(run, origin),
    make("h1", {}, title),
    caveats(run),
    rest === "" ? null : make("p", { class: "lead" }, rest),
    broken === undefined ? null : make("p", { class: "quiet meaning" }, ...meaning(run, broken)),
    head.planted.length === 0 ? null : make("p", { class: "quiet planted" }, "Bugs planted in this run: ", foreign(head.planted.join(", "), 300), "."),
    command(head.reproduce, "repeats this run", "Repeat this run:"),
    ...more,
  );
}

/** The verdict, what was tested and in which search, and the switch of the theme. `size` describes this run. */
export function verdictLine(run: Run, origin: Origin, size = ""): HTMLElement {
  const details = [origin.search, size].filter((words) => words !== "").flatMap((words) => [" · ", foreign(words, 400)]);
  const tested = make("p", { class: "quiet" }, make("b", {}, algorithm(run, origin)), ...details);
  const theme = button("Light or dark", "Switch between light and dark", toggleTheme);

  return make("div", { class: "verdictline" }, verdict(run), tested, theme);
}

/** The title of the tab: what was tested, and what happened. */
export function tabTitle(run: Run, origin: Origin): string {
  const broken = violated(run);
  const what = broken === undefined ? run.page.head.title : reason(run, broken)[0];
  return what === "" ? algorithm(run, origin) : `${algorithm(run, origin)}: ${label(what, HEADLINE)}`;
}

function algorithm(run: Run, origin: Origin): string {
  return label(origin.algorithm || run.page.head.protocol, 80);
}

/** What limits the worth of the verdict. */
export function caveats({ page: { head } }: Run): HTMLElement | null {
  const before = head.verdict === "holds" ? "But: " : head.verdict === "not-judged" ? "Note: " : undefined;
  return before !== undefined && head.caveats ? make("p", { class: "lead" }, before, foreign(head.caveats, 300), ".") : null;
}

/** Whether the failures of the run are expected, or break no promise. */
export function isDemonstration(run: Run): boolean {
  return failsAsExpected(run) || run.page.head.verdict !== "broken";
}

/** The verdict. A failure that the scenario expects counts as a success. */
function verdict(run: Run): HTMLElement {
  const { verdict: is } = run.page.head;
  if (failsAsExpected(run)) return verdictBadge("holds", "This scenario demonstrates a failure, and the failure occurred.", "Fails as expected");
  return verdictBadge(is, SENTENCES[is] ?? SENTENCES.unknown);
}

function failsAsExpected({ page, expected }: Run): boolean {
  const failed = page.findings.filter((finding) => finding.verdict === "broken");
  const isExpected = ({ property }: Finding) => expected.has(property);
  return failed.some(isExpected) && failed.every((finding) => isExpected(finding) || !finding.promised) && page.head.verdict !== "unknown";
}

/** The property that failed, and what it means. Beside the verdict "Holds", its name alone would mislead. */
export function meaning(run: Run, { property, about }: Finding): (HTMLElement | string)[] {
  const verb = about === "" ? " failed" : run.page.head.verdict === "broken" ? " means: " : " failed. It means: ";
  return [make("b", {}, label(property, 80)), verb, quoted(about, 300)];
}

/** The reason of a failure in its own words: a sentence for the headline, and what follows it. */
export function reason(run: Run, { why, property }: Finding): [string, string] {
  const [first = `${property} failed`, ...more] = plainLines(why);
  const text = sentence(run, [first, ...more].join(" "));
  const clauseEnds = [...text.slice(0, HEADLINE).matchAll(/[;:.](?= )/g)];
  const end = first.length <= HEADLINE ? first.length : (clauseEnds.at(-1)?.index ?? -1);
  if (end < 0) return [label(text, HEADLINE), shown(text, 1000)];
  return [shown(text.slice(0, end)), shown(text.slice(end + 1).trim(), 1000)];
}

/** The run in numbers: the faults, the checks and the operations. */
function result({ page, operations }: Run): string {
  const { findings, head } = page;
  const faults = page.faults.filter(({ idle }) => !idle);
  const kinds = [...new Set(faults.map(({ kind }) => label(kind)))];
  const named = kinds.slice(0, MOST_KINDS).join(", ") + (kinds.length > MOST_KINDS ? ", …" : "");
  const held = findings.filter((finding) => finding.verdict === "holds").length;
  const judged = findings.filter((finding) => finding.verdict !== "not-judged").length;
  const ok = operations.ending.reduce((sum, ending) => sum + Number(ending === 0), 0);
  return [
    faults.length === 0 ? "In this run, no fault occurred." : `In this run, ${counted(faults.length, "fault")} occurred (${named}).`,
    judged === 0 ? SENTENCES[head.verdict] : held === judged ? `All ${counted(held, "checked property", "checked properties")} held.` : `${count(held)} of ${counted(judged, "checked property", "checked properties")} held.`,
    operations.length === 0 ? "" : `${count(ok)} of ${counted(operations.length, "operation")} succeeded.`,
  ].filter((words) => words !== "").join(" ");
}
