// How the comparison was done: scenarios, seeds, version and the command that repeats it.

import type { Compared } from "../format";
import { content } from "../folds";
import { seedRange } from "../words";
import { command } from "../../page/command";
import { foreign, make } from "../../page/dom";
import { count } from "../../page/words";
import { inList, names } from "./names";

export function method(data: Compared): HTMLElement {
  const part = content(
    "This report compares simulated runs of distributed systems. Each protocol or variant ran with the same seeds. " +
      "The seed determines the faults and their times, the requests of the clients, and the random behaviour of the " +
      "network. For each seed, these are the same for all, so the report compares pairs of runs (common random numbers). " +
      "Pairs reveal a difference with far fewer runs than unrelated seeds would need.",
    "A cell shows its ratio to the first column if the difference is statistically significant (sign test, 5% level). It is coloured if it is also more than 10% better or worse.",
    "All other columns are compared with the first one. All times are simulated times. " +
      "The same seeds always give the same report, so the command repeats the comparison exactly.",
  );
  part.append(titles(data), facts(data), command(data.reproduce, "repeats this comparison", "Repeat this comparison:"));
  return part;
}

function facts(data: Compared): HTMLElement {
  const list = make("dl", { class: "facts" });
  const fact = (name: string, ...value: (Node | string)[]) => {
    list.append(make("div", {}, make("dt", {}, name), make("dd", {}, ...value)));
  };
  fact("Compared", inList(names(data.contenders), 8));
  const seeds = data.count === 1 ? "" : ` (${count(data.count)} seeds, the same for all)`;
  fact(data.count === 1 ? "Seed" : "Seeds", `${seedRange(data.first, data.count)}${seeds}`);
  fact("splitbrain version", foreign(data.engine));
  return list;
}

function titles({ scenarios }: Compared): HTMLElement {
  const list = make("ul", { class: "titles" });
  for (const { name, title } of scenarios.slice(0, 64)) {
    list.append(
      make("li", {}, make("b", {}, foreign(name)), " ", make("span", { class: "quiet" }, foreign(title, 300))),
    );
  }
  return list;
}
