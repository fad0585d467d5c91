// Which promises were kept: one row for each contender.

import type { Compared, Contender } from "../format";
import { content } from "../folds";
import { foreign, make, scrolling } from "../../page/dom";
import { verdictSign } from "../../page/verdicts";
import { count, counted, NAME, span } from "../../page/words";
import { breaches } from "./breaches";
import { expectations } from "./expectations";
import { unfolding } from "./names";

/** At first, at most this many settings of a variant are shown. */
const LAID = 4;

export function kept(data: Compared): HTMLElement {
  const part = content(
    "Each run is checked for properties such as linearizability. A promise is a property that the protocol guarantees " +
      "under the faults of the scenario. A row holds if all promises were kept on every seed. It failed if a promise was broken on at " +
      "least one seed. It is undecided if no promise was broken, but a check reached its limit before it had a result.",
    "A property can also fail under faults for which the protocol promises nothing. That is not a bug in the protocol, " +
      "but the report lists it because it shows the protocol's limits. The command beside a failure repeats that run.",
    "An expectation is an entry of [expect] in the scenario. It limits a metric of one protocol or variant, or " +
      "compares two of them. Some expectations need a minimum number of seeds, and are not checked with fewer.",
  );
  const columns = ["Name", "Promises", "Seeds", "Nodes", "Setup", "Faults that occurred"];
  const head = make("tr", {}, ...columns.map((name) => make("th", { scope: "col" }, name)));
  const rows = data.contenders.map((one) => row(data, one));
  const table = make(
    "table",
    {},
    make("caption", {}, "Promises kept by each protocol or variant"),
    make("thead", {}, head),
    make("tbody", {}, ...rows),
  );
  const broken = breaches(data);
  const wishes = expectations(data);
  part.append(scrolling("Promises, as a table", table));
  if (broken !== null) part.append(broken);
  if (wishes !== null) part.append(wishes);
  return part;
}

function row(data: Compared, one: Contender): HTMLElement {
  const name = make("th", { scope: "row" }, foreign(one.name, NAME), ...origin(data, one));
  const cells = [
    make("div", {}, verdictSign(one.verdict), ...caveat(one)),
    seeds(one),
    one.nodes.map(String).join(", ") || "–",
    setting(one),
    fired(one),
  ];
  return make("tr", {}, name, ...cells.map((cell) => make("td", {}, cell)));
}

/** What went wrong although all promises held. */
function caveat({ verdict, standing }: Contender): Node[] {
  const isClear = verdict !== "holds" || standing.state === "passed";
  return isClear ? [] : [make("div", { class: "under" }, foreign(standing.headline, 200))];
}

/** The scenario and the protocol, if the name does not say them, and the settings of the variant. */
function origin({ scenarios }: Compared, one: Contender): Node[] {
  const found: Node[] = [];
  const line = (...words: (Node | string)[]) => found.push(make("div", { class: "under" }, ...words));
  if (scenarios.length > 1 && one.scenario !== one.name) line("scenario ", foreign(one.scenario, 60));
  if (one.protocol !== one.name) line("protocol ", foreign(one.protocol, 60));
  const laid = one.laid.map((words) => make("div", { class: "under" }, make("code", {}, foreign(words, 120))));
  const [first, rest] = [laid.slice(0, LAID), laid.slice(LAID)];
  found.push(...first);
  if (rest.length > 0) found.push(unfolding([counted(rest.length, "more setting")], () => rest));
  return found;
}

function seeds({ held, broken, unknown }: Contender): HTMLElement {
  const all = held + broken + unknown;
  const words = [`${count(held)} of ${count(all)} passed`];
  if (broken > 0) words.push(`${count(broken)} failed`);
  if (unknown > 0) words.push(`${count(unknown)} undecided`);
  return make("span", {}, ...words.flatMap((text, i) => (i === 0 ? [text] : [make("br"), text])));
}

function setting(one: Contender): HTMLElement {
  const clients = one.clients === 0 ? "no clients" : counted(one.clients, "client");
  const load = one.clients === 0 || one.load === "" ? [] : [", ", foreign(one.load, 60)];
  const times = make("div", { class: "under" }, `${span(one.duration)} with faults, then up to ${span(one.settle)} to recover`);
  return make("span", {}, clients, ...load, times);
}

function fired({ fired: faults }: Contender): Node {
  if (faults.length === 0) return make("span", { class: "quiet" }, "none");
  const words = faults.slice(0, 8).map(({ kind, times, seeds: on }) => {
    const where = `on ${counted(on, "seed")}`;
    return make(
      "span",
      { class: "fault", title: where },
      foreign(kind, 40),
      ` ${count(times)}×`,
      make("span", { class: "quiet" }, ` ${where}`),
    );
  });
  if (faults.length > 8) words.push(make("span", { class: "quiet" }, `and ${count(faults.length - 8)} more kinds`));
  return make("div", { class: "faults" }, ...words);
}
