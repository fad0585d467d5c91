// The buttons that make commands for the scenario in the editor, and their options.

import { button, make } from "../page/dom";
import { label } from "../page/words";
import type { Checked, Data } from "./format";

/** The name under which commands find the text of the editor. */
export const SCENARIO = "scenario.toml";
export const REPORT = "--report report.html";

/** A word as a shell takes it. */
export function quoted(word: string): string {
  return /^[\w./:@=+,%-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function option(name: string, value: string): string {
  return value.trim() === "" ? "" : ` --${name} ${quoted(value.trim())}`;
}

export class Commands {
  private readonly seeds = make("input", { name: "seeds", autocomplete: "off", title: "A number of runs, or a range such as 100..200" });
  private readonly seedField = make("input", { name: "seed", autocomplete: "off", inputmode: "numeric" });
  private readonly bugs = make("select", { name: "bug" });
  private readonly rival = make("select", { name: "rival" });
  private readonly member = make("select", { name: "member" });
  private contenders: Checked["contenders"] = [];
  private wantedBug = "";
  readonly element: HTMLElement;

  /** `start` gets a function, because a command depends on the check of the latest text. */
  constructor(
    private readonly data: Data,
    start: (command: () => string) => void,
    changed: () => void,
  ) {
    const bug = () => option("bug", this.bugs.value);
    const many = () => option("seeds", this.seeds.value) + bug();
    const one = () => (this.member.value || SCENARIO) + option("seed", this.seed || this.seedField.placeholder) + bug();
    const action = (name: string, title: string, command: () => string) => button(name, title, () => start(command));
    const run = action("Run", "Run the scenario with many seeds, and check each run", () => `run ${SCENARIO}${many()} ${REPORT}`);
    run.classList.add("main");
    const fuzz = action("Fuzz", "Search many seeds for failures, and reduce each failure to a small scenario", () => `fuzz ${SCENARIO}${many()} ${REPORT}`);
    const compare = action("Compare", "Run several protocols or variants on the same seeds", () => `compare ${`${SCENARIO} ${this.rival.value}`.trim()}${many()} ${REPORT}`);
    const replay = action("Replay", "Run one seed again, and show what happened", () => `replay ${one()} ${REPORT}`);
    const watch = action("Watch", "Watch one seed in the cluster, and inject faults with a click", () => `play ${one()}`);
    this.element = make(
      "div",
      { class: "commands" },
      make("p", { class: "bar" }, make("label", {}, "Seeds", this.seeds), run, fuzz, compare, make("label", { class: "wide" }, "with", this.rival)),
      make("p", { class: "bar" }, make("label", {}, "One seed", this.seedField), replay, watch, make("label", {}, "of", this.member), make("label", { class: "wide" }, "Planted bug", this.bugs)),
    );
    this.rival.addEventListener("change", () => this.offerMembers());
    this.seedField.addEventListener("input", changed);
    this.bugs.addEventListener("change", () => {
      this.wantedBug = this.bugs.value;
      changed();
    });
  }

  get seed(): string {
    return this.seedField.value.trim();
  }

  get bug(): string {
    return this.wantedBug;
  }

  /** Sets the options for another scenario. */
  reset(seed: string, bug: string): void {
    [this.seeds.value, this.seedField.value, this.wantedBug, this.rival.value, this.member.value] = ["", seed, bug, "", ""];
  }

  /** Offers what fits a scenario without problems. */
  fit({ seeds, first_seed, bugs, contenders }: Checked): void {
    [this.seeds.placeholder, this.seedField.placeholder] = [seeds, first_seed];
    if (!bugs.some(([id]) => id === this.wantedBug)) this.wantedBug = "";
    fill(this.bugs, [["", "none"], ...bugs.map(([id, about]): Choice => [id, `${id}: ${about}`])], this.wantedBug);
    const names = contenders.map(([name]) => name);
    const others = this.data.algorithms.filter(([name]) => !names.includes(name));
    fill(this.rival, names.length > 1 ? [["", `each other: ${names.join(", ")}`]] : others, this.rival.value);
    this.contenders = contenders;
    this.offerMembers();
  }

  /** Replay and Watch can show each side of the comparison. */
  private offerMembers(): void {
    const { value } = this.rival;
    const rival: Choice[] = value === "" ? [] : [[`${SCENARIO}+${value}`, value]];
    fill(this.member, [...this.contenders.map(([name, words]): Choice => [words, name]), ...rival], this.member.value);
  }
}

type Choice = [value: string, text: string];

function fill(select: HTMLSelectElement, choices: Choice[], chosen: string): void {
  select.replaceChildren(...choices.map(([value, text]) => make("option", { value }, label(text, 110))));
  if (choices.some(([value]) => value === chosen)) select.value = chosen;
}
