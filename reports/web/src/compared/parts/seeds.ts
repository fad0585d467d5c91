// One measure seed by seed. Each seed is a dot: the value of the baseline on the x axis, the other value on the y axis.

import type { Difference } from "../format";
import { placeOf, seedAt } from "../words";
import type { Choice } from "../choice";
import { content } from "../folds";
import { foreign, make } from "../../page/dom";
import { count, counted, label, NAME, tail } from "../../page/words";
import { Scatter } from "./scatter";
import { seedDetails } from "./seed";

export interface Pairs {
  difference: Difference;
  /** The places of the seeds for which both have a value, and the values. */
  places: number[];
  first: number[];
  other: number[];
  /** The number of seeds for which only one has a value. */
  onlyFirst: number;
  onlyOther: number;
  /** The place of the seed with the largest difference, or -1 if the page does not have it. */
  widest: number;
}

/** The part of the page, its drawing, and a function that selects the seed with the largest difference. */
export interface Seeds {
  part: HTMLElement;
  drawing: SVGSVGElement;
  toWidest: () => void;
}

/** There must be a difference to show. */
export function seeds(choice: Choice): Seeds {
  const { data } = choice;
  const part = content(
    "Each dot is one seed. Both runs of a seed have the same faults, clients and random network behaviour. The " +
      "horizontal axis shows the value of the first protocol or variant, and the vertical axis that of the selected one. On the dashed line " +
      "both are equal. Look at dots that are far away from all others: select one, and the report shows the commands " +
      "that repeat its runs.",
    "Keyboard: the left and right arrows go through the seeds, up and down go to the next larger or smaller " +
      "difference. Enter selects a seed, Escape clears the selection, and w selects the seed with the largest difference.",
  );
  const others = make("select", { "aria-label": "Protocol or variant" });
  data.contenders.forEach((one, i) => {
    if (data.differences.some((difference) => difference.with === i)) others.append(make("option", { value: String(i) }, tail(one.name, 60)));
  });
  const measures = make("select", { "aria-label": "Metric" });
  const note = make("p", { class: "quiet" });
  const scatter = new Scatter(choice, () => pairs(choice));
  const first = make("span", {}, "compared with ", foreign(data.contenders[0]!.name, NAME), " in");
  part.append(make("div", { class: "bar" }, others, first, measures, scatter.toWidest), note);
  part.append(make("div", { class: "beside-it" }, scatter.drawing.element, seedDetails(choice, scatter)));
  const show = () => {
    const of = data.differences.filter((one) => one.with === choice.look.with);
    others.value = String(choice.look.with);
    measures.replaceChildren(...of.map(({ measure }) => make("option", {}, label(measure, 40))));
    measures.selectedIndex = of.findIndex(({ measure }) => measure === choice.look.measure);
    note.textContent = told(choice, scatter.pairs);
  };
  others.addEventListener("change", () =>
    choice.set({ with: Number(others.value), pinned: -1, ...measureOf(choice, Number(others.value)) }),
  );
  measures.addEventListener("change", () => {
    const of = data.differences.filter((one) => one.with === choice.look.with);
    choice.set({ measure: of[measures.selectedIndex]!.measure, pinned: -1 });
  });
  choice.listen((changed) => (changed.has("with") || changed.has("measure")) && show());
  show();
  return { part, drawing: scatter.drawing.svg, toWidest: () => scatter.goToWidest() };
}

/** The selected measure, or another one if this contender does not have it. */
function measureOf({ data, look }: Choice, other: number): { measure: string } {
  const of = data.differences.filter((one) => one.with === other);
  return { measure: (of.find(({ measure }) => measure === look.measure) ?? of[0])?.measure ?? "" };
}

/** The values for the selected measure, or null. */
export function pairs({ data, look }: Choice): Pairs | null {
  const difference = data.differences.find((one) => one.with === look.with && one.measure === look.measure);
  if (difference === undefined) return null;
  const of = data.values.measures.find((one) => one.measure === look.measure)?.of ?? [];
  const [first, other] = [of[0] ?? [], of[look.with] ?? []];
  const widest = placeOf(data.first, difference.widest, data.values.seeds);
  const found: Pairs = { difference, places: [], first: [], other: [], onlyFirst: 0, onlyOther: 0, widest };
  for (let place = 0; place < Math.max(first.length, other.length); place++) {
    const [one, two] = [first[place] ?? null, other[place] ?? null];
    if (one !== null && two !== null) {
      found.places.push(place);
      found.first.push(one);
      found.other.push(two);
    } else if (one !== null) found.onlyFirst++;
    else if (two !== null) found.onlyOther++;
  }
  if (!found.places.includes(widest)) found.widest = -1;
  return found;
}

function told({ data, look }: Choice, found: Pairs | null): string {
  if (found === null) return "Not compared: too few seeds have a value for both.";
  const words = [`${counted(found.places.length, "seed")} with a value for both`];
  const names = [data.contenders[0]!, data.contenders[look.with]!].map(({ name }) => tail(name));
  if (found.onlyFirst > 0) words.push(`${count(found.onlyFirst)} with a value only for ${names[0]}`);
  if (found.onlyOther > 0) words.push(`${count(found.onlyOther)} with a value only for ${names[1]}`);
  let line = `${words.join(", ")}.`;
  if (data.values.seeds < data.count) {
    const last = seedAt(data.first, data.values.seeds - 1);
    const some = `${count(data.values.seeds)} of ${counted(data.count, "seed")}`;
    line += ` The chart shows the first ${some}, up to seed ${last}. Medians and intervals use all seeds.`;
  }
  return line;
}
