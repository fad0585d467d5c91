// The result of Run, Find a bug or Compare: the verdict, the next steps, and the drawn report.

import { onColours, passTheme } from "../page/colours";
import { button, make } from "../page/dom";
import { type Verdict, verdictBadge } from "../page/verdicts";
import { counted, shown } from "../page/words";
import { withColours } from "./ansi";
import { textOf } from "./engine";
import type { Bytes, Judged } from "./format";
import inFrame from "./in-frame.css?inline";
import { Progress } from "./progress";
import type { Outcome } from "./terminal";

/** The exit codes of a command. */
const [HELD, BROKEN, MISUSED] = [0, 1, 2];

/** From the best to the worst. */
const VERDICTS: Verdict[] = ["holds", "not-judged", "unknown", "broken"];

export class Result {
  /** It stays in the page, so that screen readers announce each verdict. */
  private readonly verdict = make("div", { class: "said", role: "status" });
  private readonly actions = make("div", { class: "actions" });
  private readonly hint = make("p", { class: "notice", hidden: "" });
  private readonly body = make("div", { class: "body" });
  readonly progress = new Progress();
  readonly element = make(
    "section",
    { class: "result", "aria-labelledby": "result-title" },
    make("h1", { id: "result-title", class: "unseen" }, "The result"),
    make("div", { class: "line" }, this.verdict, this.actions),
    this.hint,
    this.progress.element,
    this.body,
  );

  constructor() {
    onColours(() => this.body.querySelectorAll("iframe").forEach(passTheme));
  }

  /** Shows a sentence instead of a verdict. */
  say(words: string, ...body: HTMLElement[]): void {
    this.replace([make("p", {}, words)], body);
  }

  /** `page` is the report that the command has written, and `found` lists the failures that it has saved. */
  show(outcome: Outcome, page: Bytes | undefined, found: HTMLElement | null): void {
    const text = make("pre", { class: "output", tabindex: "0", role: "region", "aria-label": "The text of the command" }, ...withColours(outcome.text));

    if (outcome.code === null) return this.say(outcome.problem, ...(found === null ? [] : [found]), ...(outcome.text === "" ? [] : [text]));
    if (outcome.code === MISUSED) return this.replace([make("p", { class: "refused" }, "This command cannot run.")], [text]);

    const { verdict, words } = summary(outcome.code, outcome.verdicts);
    const isExpected = verdict === "holds" && outcome.verdicts.some((judged) => judged.is_expected);
    const badge = isExpected ? verdictBadge("unknown", "This scenario demonstrates a failure, and the failure occurred.", "Fails as expected") : verdictBadge(verdict, "The verdict on all runs");
    if (isExpected) badge.firstElementChild!.textContent = "!";
    this.replace([badge, make("p", {}, shown(words, 400))], [page === undefined ? text : frame(page)]);
  }

  /** Shows a report without the command that has written it. */
  showFile(path: string, page: Bytes): void {
    this.say(`The file ${shown(path, 120)}`, frame(page));
  }

  /** The buttons for the next steps. One that stays keeps the focus. */
  offer(...controls: HTMLElement[]): void {
    for (const old of [...this.actions.children]) if (!controls.includes(old as HTMLElement)) old.remove();
    for (const control of controls) if (control.parentElement !== this.actions) this.actions.append(control);
  }

  /** A sentence between the verdict and the report. */
  advise(words: string, ...controls: HTMLElement[]): void {
    this.hint.hidden = words === "";
    this.hint.replaceChildren(words, ...controls.flatMap((control) => [" ", control]));
  }

  /** The scenario has changed, so the verdict and its next steps no longer count. */
  outdate(again: () => void): void {
    this.verdict.replaceChildren(make("p", {}, "You have changed the scenario. This result is for the earlier version."));
    this.advise("");
    this.offer(button("Show the new result", "Run the command for the new text (Ctrl+Enter)", again));
  }

  private replace(verdict: HTMLElement[], body: HTMLElement[]): void {
    this.verdict.replaceChildren(...verdict);
    this.body.replaceChildren(...body);
    this.advise("");
  }
}

/** The worst verdict, with its words. The exit code also covers what a scenario expects between its variants. */
function summary(code: number, all: Judged[]): { verdict: Verdict; words: string } {
  const rank = ({ verdict }: Judged) => VERDICTS.indexOf(verdict);
  const worst = all.reduce<Judged | undefined>((known, next) => (known === undefined || rank(next) > rank(known) ? next : known), undefined);

  const verdict = code === HELD ? (worst?.verdict ?? "not-judged") : code === BROKEN ? "broken" : "unknown";
  if (worst?.verdict !== verdict) return { verdict, words: "The reason is under “Text and command”, below the report." };
  if (all.length === 1) return worst;

  const expected = all.filter((judged) => judged.is_expected);
  if (verdict === "holds" && expected.length > 0) return { verdict, words: among(expected, all) };

  return { verdict, words: among(all.filter((judged) => judged.verdict === verdict), all) };
}

function among(some: Judged[], all: Judged[]): string {
  return `in ${some.length} of ${counted(all.length, "variant")}. ${some[0]!.name}: ${some[0]!.words}`;
}

function frame(page: Bytes): HTMLElement {
  const srcdoc = `${textOf(page)}<style>${inFrame}</style>`;

  // In this frame, a report cannot reach the playground or what it has stored.
  const made = make("iframe", { title: "The report", sandbox: "allow-scripts", allow: "clipboard-write *", srcdoc });
  made.addEventListener("load", () => passTheme(made));
  return made;
}

/** The three bugs of an algorithm as large buttons, and a button that searches without one. */
export function bugChoices(bugs: [id: string, title: string, about: string][], plant: (id: string) => void): HTMLElement {
  const cards = bugs.map(([id, title, about]) => {
    const card = button("", `Plant the bug ${id}`, () => plant(id));
    card.append(make("strong", {}, title), make("span", { class: "quiet" }, shown(about, 300)));
    return card;
  });

  const without = button("Search without a planted bug", "Test the algorithm as it is", () => plant(""));
  const how = "splitbrain injects random faults, such as crashes and partitions, into many runs. It checks each run, and shrinks a failure to a short counterexample.";
  return make("div", { class: "choices" }, make("div", { class: "cards" }, ...cards), make("p", { class: "quiet" }, how), make("p", {}, without));
}
