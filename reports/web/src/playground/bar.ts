// The bar at the top of the page: the algorithm, the example, the bug, and the four views.

import { button, make } from "../page/dom";
import { label } from "../page/words";
import { rivalOf, sideOf, sidesOf } from "./commands";
import type { Checked } from "./format";
import { type Draft, kept } from "./kept";
import type { Library, Listed } from "./library";
import { hasClicks, type Source, type State, type View, VIEWS } from "./state";

const TABS: Record<View, [name: string, about: string]> = {
  watch: ["Watch", "Watch one run, and inject faults with a click"],
  run: ["Run", "Run the scenario with many seeds, and check each run"],
  find: ["Find a bug", "Search with random faults and many seeds, and shrink a failure to a short counterexample"],
  compare: ["Compare", "Run another algorithm on the same seeds"],
};

/** What the user can choose in the bar. */
export interface Choosing {
  algorithm(name: string): void;
  source(source: Source): void;
  bug(id: string): void;
  side(words: string): void;
  view(view: View): void;
}

export class Bar {
  private readonly algorithms = make("select", { "aria-label": "Algorithm", name: "algorithm" });
  private readonly examples = make("select", { "aria-label": "Example", name: "example" });
  private readonly bugs = make("select", { "aria-label": "Planted bug", name: "bug" });
  private readonly sides = make("select", { "aria-label": "Side of the comparison", name: "side", hidden: "" });
  private readonly tabs: HTMLButtonElement[];
  private readonly sources = new Map<string, Source>();
  readonly element: HTMLElement;

  constructor(
    private readonly library: Library,
    choose: Choosing,
    tools: HTMLElement[],
  ) {
    this.algorithms.append(...library.data.algorithms.map(([name, title]) => option(name, title)));
    this.algorithms.addEventListener("change", () => choose.algorithm(this.algorithms.value));
    this.examples.addEventListener("change", () => choose.source(this.sources.get(this.examples.value)!));
    this.bugs.addEventListener("change", () => choose.bug(this.bugs.value));
    this.sides.addEventListener("change", () => choose.side(this.sides.value));
    this.tabs = VIEWS.map((view) => button(...TABS[view], () => choose.view(view)));

    this.element = make(
      "nav",
      { class: "top", "aria-label": "Scenario and view" },
      make("a", { class: "home", href: "#", title: "Go to the opening screen" }, "splitbrain"),
      make("div", { class: "lists" }, this.algorithms, this.examples, this.bugs, this.sides),
      make("div", { class: "tabs" }, ...this.tabs),
      make("div", { class: "tools" }, ...tools),
    );
  }

  /** The result of a typed command belongs to no view. */
  showView({ view, command }: State): void {
    this.tabs.forEach((tab, i) => tab.setAttribute("aria-current", String(command === "" && VIEWS[i] === view)));
  }

  /** While a scenario has errors, the lists keep what they have offered. */
  show(state: State, checked: Checked): void {
    const { choices } = checked;
    if (choices?.algorithm) this.algorithms.value = choices.algorithm;
    this.offerExamples(state, checked);
    if (choices === null) return;

    this.offerBugs(state, checked);

    const sides = sidesOf(state, checked);
    this.sides.replaceChildren(...sides.map(([name, words]) => option(words, `Algorithm: ${this.library.titleOf(name)}`)));
    this.sides.value = sideOf(state, checked)?.[1] ?? "";
    this.sides.hidden = sides.length < 2 || !(state.view === "watch" || (state.view === "run" && state.seed !== ""));
  }

  private offerExamples(state: State, checked: Checked): void {
    const { source, failure } = state;
    const title = checked.choices?.title ?? "";
    const first: Listed[] = [];
    if (source.kind === "own") first.push({ source, title: `Your scenario${failure === "" && title !== "" ? `: ${title}` : ""}` });

    const others = kept().filter(({ text }) => source.kind !== "own" || text !== source.text);
    const drafts = others.map((draft): Listed => ({ source: { kind: "own", text: draft.text }, title: draftTitle(draft) }));
    const headed = this.library.groups(this.algorithms.value);
    if (drafts.length > 0) headed.unshift(["Your drafts", drafts]);

    this.sources.clear();
    const item = (listed: Listed) => {
      const key = drafts.includes(listed) ? `draft=${drafts.indexOf(listed)}` : keyOf(listed.source);
      this.sources.set(key, listed.source);
      return option(key, listed.title);
    };
    const groups = headed.map(([heading, all]) => make("optgroup", { label: heading }, ...all.map(item)));
    this.examples.replaceChildren(...first.map(item), ...groups);
    this.examples.value = keyOf(source);

    // The user can then choose the example itself again.
    const derived = derivedTitle(state, checked, this.examples.selectedOptions[0]?.text ?? "");
    if (derived === "") return;
    this.examples.prepend(option("derived", derived));
    this.examples.value = "derived";
  }

  private offerBugs({ bug }: State, { bugs, choices }: Checked): void {
    const known = new Set(bugs.map(([id]) => id));
    const short = (this.library.offer(choices!.algorithm)?.bugs ?? []).filter(([id]) => known.has(id));
    const more = bugs.filter(([id]) => short.every(([other]) => other !== id));

    this.bugs.replaceChildren(
      option("", bug !== "" ? "No planted bug" : choices!.planted.length > 0 ? `Has the bug ${choices!.planted.join(", ")}` : "Plant a bug …"),
      ...short.map(([id, title]) => option(id, `Bug: ${title}`)),
      make("optgroup", { label: "More" }, ...more.map(([id, about]) => option(id, `${id}: ${about}`))),
    );
    this.bugs.value = bug;
  }
}

/** What the page shows instead of the example itself; empty if it shows that. */
function derivedTitle(state: State, checked: Checked, title: string): string {
  if (state.command !== "") return "The command that you typed";
  if (state.view === "compare" && rivalOf(state, checked)?.is_standard) return "A standard scenario for both";
  if (state.failure !== "" && state.view === "compare") return "The faults of the run that failed";
  if (state.failure !== "") return state.isControl ? "The same run without the bug" : "The run that failed";
  if (hasClicks(state)) return `${title} (with your changes)`;

  const isOneRun = state.seed !== "" && (state.view === "watch" || state.view === "run");
  return isOneRun ? `${title} (seed ${state.seed})` : "";
}

/** Drafts of one scenario have the same title, so the time tells them apart. */
function draftTitle({ text, at }: Draft): string {
  const title = /^title\s*=\s*["'](.+?)["']\s*(#.*)?$/m.exec(text)?.[1] ?? "A scenario without a title";
  const time = new Date(at).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });

  return at === 0 ? title : `${label(title, 60)} (${time})`;
}

function keyOf(source: Source): string {
  return source.kind === "own" ? "own" : `${source.kind}=${source.name}`;
}

function option(value: string, text: string): HTMLOptionElement {
  return make("option", { value }, label(text, 100));
}
