// The next steps that a result offers.

import { download } from "../page/command";
import { button, make } from "../page/dom";
import { count, label } from "../page/words";
import { commandOf, CONTROL, FAILURE, rivalOf, seedCount, sidesOf } from "./commands";
import type { Checked, Shown } from "./format";
import type { Library } from "./library";
import type { Result } from "./result";
import { hasClicks, NO_CLICKS, NO_OPTIONS, type State, withoutFailure } from "./state";

/** A comparison offers to watch at most this many of its sides. Watch has a list of all. */
const SIDES = 3;

const UNHARMED = "The planted bug broke no promise in these runs. It may need other faults.";

export class NextSteps {
  private readonly rivals = make("select", { name: "rival" });
  private readonly rival = make("label", {}, "Compare with ", this.rivals);

  constructor(
    private readonly library: Library,
    private readonly result: Result,
    private readonly go: (changes: Partial<State>) => void,
  ) {
    this.rivals.addEventListener("change", () => go({ rival: this.rivals.value, side: "" }));
  }

  /** What stays on the screen while a command runs, and after an error. */
  controls(state: State, checked: Checked): HTMLElement[] {
    const current = rivalOf(state, checked);
    if (state.view !== "compare" || current === undefined || current.name === "") return [];

    const short = this.library.offer(checked.choices!.algorithm)?.rivals ?? [];
    const names = checked.choices!.rivals.map(({ name }) => name);
    const option = (name: string) => make("option", { value: name }, this.library.titleOf(name));
    const more = names.filter((name) => !short.includes(name)).map(option);

    this.rivals.replaceChildren(...names.filter((name) => short.includes(name)).map(option));
    if (more.length > 0) this.rivals.append(make("optgroup", { label: "More" }, ...more));
    this.rivals.value = current.name;
    return [this.rival];
  }

  afterFailure({ scenario, sound }: NonNullable<Shown["failure"]>): HTMLElement[] {
    const watch = button("Watch it", "Watch this run in the cluster", () => this.go({ view: "watch" }));
    watch.classList.add("main");
    const save = this.save("Save the failure", FAILURE, scenario);

    return sound === null ? [watch, save] : [watch, this.withoutBug("Run", sound), save];
  }

  /** A button that shows the control run of a failure. */
  withoutBug(verb: "Run" | "Watch", sound: string): HTMLElement {
    const changes: Partial<State> = { view: verb === "Run" ? "run" : "watch", failure: sound, isControl: true, clicks: NO_CLICKS, bug: "" };
    return button(`${verb} without the bug`, "The same faults with the correct algorithm", () => this.go(changes));
  }

  private save(words: string, name: string, scenario: string): HTMLElement {
    return button(words, "Save this run as a scenario file", () => {
      download(name, scenario);
      this.result.advise(`Open ${name} in this page, or repeat the run with the installed program:`, make("code", {}, `splitbrain replay ${name}`));
    });
  }

  afterComparison(state: State, checked: Checked, holds: boolean): HTMLElement[] {
    const rival = rivalOf(state, checked);
    if (rival === undefined) return [];

    const standard = rival.is_standard ? `${this.library.titleOf(rival.name)} cannot run this scenario, so both algorithms ran a standard one. ` : "";
    this.result.advise(standard + (holds && state.bug !== "" ? UNHARMED : ""));
    if (rival.is_standard) return [];

    const sides = sidesOf({ ...state, rival: rival.name }, checked).slice(0, SIDES);
    return sides.map(([name, side]) => {
      const title = label(this.library.titleOf(name), 30);
      return button(`Watch ${title}`, "Watch one run of this side", () => this.go({ view: "watch", rival: rival.name, side }));
    });
  }

  /** The next steps if nothing has failed. `run` is the run that the report shows, and `side` the place of its contender. */
  afterPass(state: State, checked: Checked, run: Shown, side: number): HTMLElement[] {
    if (state.view === "find") {
      // The report has its own explanation of a failure that is expected, or not promised.
      if (!run.has_violation) this.adviseSearch(state, checked);
      return [];
    }

    if (state.bug !== "" && state.failure === "" && !run.has_violation) {
      const search = button("Find it with random faults", "Search for this bug", () => this.go(this.search(state, checked)));
      this.result.advise(UNHARMED, search);
    }

    const one: Partial<State> = {};
    if (state.failure === "" && state.seed === "") {
      one.seed = run.seed;
      one.side = checked.contenders[side]?.[1] ?? "";
      // With clicks, all seeds have run the faults that were drawn for the watched one.
      if (hasClicks(state)) Object.assign(one, { source: { kind: "own", text: checked.text }, clicks: NO_CLICKS });
    }
    const watch = button("Watch this run", "Watch the run of the report in the cluster", () => this.go({ view: "watch", ...one }));
    return state.failure !== "" && state.isControl ? [watch, this.save("Save this run", CONTROL, checked.text)] : [watch];
  }

  /** The changes that start a search. A lesson and a free cluster are too short for one. */
  search(state: State, checked: Checked): Partial<State> {
    const isShort = state.source.kind === "lesson" || state.source.kind === "cluster";
    const source = isShort ? this.library.search(checked.choices?.algorithm ?? null) : undefined;

    if (source === undefined) return { ...withoutFailure(state), view: "find", seeds: "", bug: state.bug };
    return { ...NO_OPTIONS, view: "find", source, bug: state.bug };
  }

  private adviseSearch(state: State, checked: Checked): void {
    const more = 10 * seedCount(state.seeds || commandOf(state, checked)?.seeds || "") || 1000;
    const controls = [button(`Search ${count(more)} seeds`, "Search more seeds", () => this.go({ ...withoutFailure(state), seeds: String(more) }))];

    const algorithm = checked.choices?.algorithm ?? null;
    const source = this.library.search(algorithm);
    if (state.bug !== "" && source !== undefined && !this.library.isSearch(state.source)) {
      const changes = { ...NO_OPTIONS, source, bug: state.bug };
      controls.push(button("Search with random settings, too", "Search in the example “Random faults”, which also varies the settings", () => this.go(changes)));
    }

    const words = state.bug === "" ? "These runs show no bug. That does not prove that there is none." : "These runs have not shown the planted bug. Some bugs need rare faults or settings.";
    this.result.advise(words, ...controls);
  }
}
