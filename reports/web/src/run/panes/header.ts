// The opening of the page: what happened in one sentence, and the command that repeats the run.

import type { Finding } from "../format";
import type { Cursor } from "../cursor";
import { sentence } from "../describe";
import { type Run, violated } from "../model/run";
import { toggleTheme } from "../../page/colours";
import { command } from "../../page/command";
import { button, foreign, make } from "../../page/dom";
import { verdictBadge } from "../../page/verdicts";
import { count, counted, label, shown } from "../../page/words";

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
export function header(cursor: Cursor, ...more: (HTMLElement | null)[]): HTMLElement {
  const { run } = cursor;
  const { head } = run.page;
  const broken = violated(run);
  const name = shown(head.title || head.scenario, 300);
  // The title of a scenario that demonstrates a failure says best what the failure means.
  const isShown = isDemonstration(run);
  const [title, rest] = broken === undefined ? [name, result(run)] : isShown ? [name, sentence(run, shown(broken.why, 1000))] : reason(run, broken);

  return make(
    "header",
    {},
    verdictLine(run),
    make("h1", {}, title),
    caveats(run),
    rest === "" ? null : make("p", { class: "lead" }, rest),
    head.planted.length === 0 ? null : make("p", { class: "quiet planted" }, "Bugs planted in this run: ", foreign(head.planted.join(", "), 300), "."),
    command(head.reproduce, "repeats this run", "Repeat this run:"),
    ...more,
  );
}

/** The verdict, the property that failed, and the switch of the theme. */
export function verdictLine(run: Run, note: HTMLElement | null = null): HTMLElement {
  const broken = violated(run);
  const property = broken === undefined ? null : meaning(broken, run.page.head.verdict === "broken");
  const theme = button("Light or dark", "Switch between light and dark", toggleTheme);

  return make("div", { class: "verdictline" }, verdict(run), property, note, theme);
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
function meaning({ property, about }: Finding, isBroken: boolean): HTMLElement {
  return make("p", { class: "quiet" }, make("b", {}, label(property, 80)), about === "" ? " failed" : isBroken ? " means: " : " failed. It means: ", foreign(about, 300));
}

/** The reason of a failure in its own words: a sentence for the headline, and what follows it. */
export function reason(run: Run, { why, property }: Finding): [string, string] {
  const text = sentence(run, why === "" ? `${property} failed` : why);
  if (text.length <= HEADLINE && !text.includes("\n")) return [shown(text), ""];
  const ends = [...text.slice(0, HEADLINE).matchAll(/\n|[;:.](?= )/g)];
  const end = ends.at(-1)?.index ?? -1;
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
    faults.length === 0 ? "No fault occurred." : `${counted(faults.length, "fault")} occurred (${named}).`,
    judged === 0 ? SENTENCES[head.verdict] : held === judged ? `All ${counted(held, "checked property", "checked properties")} held.` : `${count(held)} of ${counted(judged, "checked property", "checked properties")} held.`,
    operations.length === 0 ? "" : `${count(ok)} of ${counted(operations.length, "operation")} succeeded.`,
  ].filter((words) => words !== "").join(" ");
}
