// The fields for the number of runs, and for one seed.

import { make } from "../page/dom";
import { commandOf, seedCount } from "./commands";
import type { Checked } from "./format";
import type { State } from "./state";

export class Seeds {
  private readonly many = make("input", { name: "seeds", autocomplete: "off", title: "A number of runs, or a range such as 100..200. Press Enter." });
  private readonly one = make("input", { name: "seed", autocomplete: "off", inputmode: "numeric", title: "The number of one run. Press Enter." });
  private readonly labels = [make("label", {}, "Seeds", this.many), make("label", {}, "One seed", this.one)] as const;
  readonly element = make("div", { class: "bar seeds" }, ...this.labels);

  constructor(choose: (seeds: Pick<State, "seed" | "seeds">) => void) {
    this.many.addEventListener("change", () => choose({ seeds: this.many.value.trim(), seed: "" }));
    this.one.addEventListener("change", () => choose({ seeds: "", seed: this.one.value.trim() }));
  }

  /** The placeholders are what the commands take otherwise. */
  show(state: State, checked: Checked): void {
    this.many.value = state.seeds;
    this.many.placeholder = String(seedCount(commandOf({ ...state, seed: "" }, checked)?.seeds ?? "") || "");
    this.labels[0].hidden = state.view === "watch";

    this.one.value = state.seed;
    this.one.placeholder = state.view === "watch" || state.failure !== "" ? checked.first_seed : "";
    this.labels[1].hidden = state.view !== "watch" && state.view !== "run";
  }
}
