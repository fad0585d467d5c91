// Shows the view of a state: the cluster, or the result of a command.

import { button, make } from "../page/dom";
import type { Choice } from "../play/engine";
import { withColours } from "./ansi";
import { Cluster, STOPPED } from "./cluster";
import { resultLine } from "./commands";
import type { Files } from "./files";
import type { Checked } from "./format";
import type { Library } from "./library";
import { NextSteps } from "./next";
import { liveChoice, type Prepared } from "./prepared";
import { bugChoices, Result } from "./result";
import type { State } from "./state";
import type { Outcome, Terminal } from "./terminal";

const WELCOME = "splitbrain finds bugs in distributed systems by simulating their faults.";

/** The seeds of a search without a planted bug. */
const PLAIN_SEARCH = "100";

/** How the views change the state of the page. */
export interface Steering {
  /** A new step in the history of the browser. */
  go(changes: Partial<State>): void;
  /** The user has done something to the cluster. */
  clicked(choice: Choice): void;
  openEditor(): void;
}

export class Views {
  readonly cluster: Cluster;
  readonly result = new Result();
  readonly next: NextSteps;
  readonly element: HTMLElement;

  constructor(
    private readonly library: Library,
    private readonly terminal: Terminal,
    private readonly files: Files,
    private readonly steer: Steering,
  ) {
    this.cluster = new Cluster(library.data.live);
    this.next = new NextSteps(library, this.result, steer.go);
    this.element = make("div", { class: "view" }, this.cluster.outdated, this.cluster.element, this.result.element, this.cluster.waiting);
  }

  /** Shows one of the two parts. */
  reveal(part: Cluster | Result): void {
    this.cluster.element.hidden = part !== this.cluster;
    this.result.element.hidden = part !== this.result;
    if (part === this.cluster) return;

    this.cluster.close();
    document.title = "splitbrain playground";
  }

  async watch(state: State, prepared: Prepared, isOpening: boolean, signal: AbortSignal): Promise<void> {
    const choice = await liveChoice(state, prepared, signal);

    // The drawing needs its size.
    if (this.cluster.element.hidden) this.cluster.element.replaceChildren();
    this.reveal(this.cluster);
    const sound = state.failure === "" ? null : (prepared.checked.choices?.sound ?? null);
    const action = sound === null ? undefined : this.next.withoutBug("Watch", sound);
    await this.cluster.show(choice, { welcome: isOpening ? WELCOME : undefined, action }, this.steer.clicked, signal);
  }

  /** The text has changed, so what is on the screen belongs to its earlier version. `again` shows the new result. */
  outdate(again: () => void): void {
    if (this.cluster.element.hidden) this.result.outdate(again);
    else this.cluster.outdate();
  }

  /** Shows why there is no run. */
  refuse(message: string): void {
    this.reveal(this.result);
    if (message === STOPPED) {
      this.result.say(message);
      return this.result.offer(this.againButton());
    }

    this.result.say("This scenario cannot run.", make("pre", { class: "output", tabindex: "0", role: "region", "aria-label": "The error" }, ...withColours(message)));
    this.result.offer(this.editButton());
  }

  /** Whether the user has yet to choose the bug of a search. */
  asksForBug({ view, source, bug, seeds, failure }: State): boolean {
    return view === "find" && this.library.isSearch(source) && bug === "" && seeds === "" && failure === "";
  }

  offerBugs({ bugs, choices }: Checked): void {
    const offer = this.library.offer(choices!.algorithm)!;
    const listed = offer.bugs.map(([id, title]): [string, string, string] => [id, title, bugs.find(([other]) => other === id)![1]]);
    const plant = (bug: string) => this.steer.go(bug === "" ? { seeds: PLAIN_SEARCH } : { bug });

    this.reveal(this.result);
    this.result.say(`Plant a bug in ${this.library.titleOf(offer.algorithm)}, and let splitbrain find it.`, bugChoices(listed, plant));
    this.result.offer();
  }

  /** Runs the command of a view. The outcome is null if the user has chosen something else in the meantime. */
  run(state: State, { files, checked }: Prepared): Promise<Outcome | null> {
    this.reveal(this.result);
    this.result.say(doing(state, checked));
    this.result.offer(...this.next.controls(state, checked));

    return this.terminal.run(resultLine(state, checked), files, this.result.progress);
  }

  /** Shows an outcome with its next steps. */
  showOutcome(outcome: Outcome, state: State, checked: Checked): void {
    const page = pageOf(outcome);
    this.reveal(this.result);
    this.result.show(outcome, page?.content, outcome.code === null ? this.files.failures(outcome.written) : null);

    const controls = this.next.controls(state, checked);
    if (page?.run?.failure) controls.push(...this.next.afterFailure(page.run.failure));
    else if (state.command !== "") controls.length = 0;
    else if (outcome.code === null) controls.push(this.againButton());
    else if (page === undefined) controls.push(this.editButton());
    else if (page.run === undefined) controls.push(...this.next.afterComparison(state, checked, outcome.code === 0 && !outcome.verdicts[0]?.is_expected));
    else if (outcome.code === 0 || outcome.code === 3) controls.push(...this.next.afterPass(state, checked, page.run, outcome.pages.indexOf(page)));
    this.result.offer(...controls);
  }

  private againButton(): HTMLElement {
    return button("Start again", "Run this command again", () => this.steer.go({}));
  }

  private editButton(): HTMLElement {
    return button("Edit the scenario", "Show the text of the scenario", this.steer.openEditor);
  }
}

/** The report to show. Each variant of a scenario has one, and a failure comes first. */
export function pageOf({ pages }: Outcome): Outcome["pages"][number] | undefined {
  return pages.find(({ run }) => run?.failure) ?? pages[0];
}

function doing({ view, failure, seed, command }: State, { choices }: Checked): string {
  if (command !== "") return "Running the typed command …";
  if (view === "compare") return "Comparing on the same seeds …";
  if (failure !== "" || (view === "run" && seed !== "")) return "Repeating one run …";
  if (view === "run") return "Running the scenario with many seeds …";
  return choices?.adds_faults ? "Adding random faults to this scenario, and searching many seeds …" : "Searching many seeds with random faults …";
}
