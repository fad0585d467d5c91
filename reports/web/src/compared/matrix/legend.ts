// The meaning of the signs and frames in the matrix.

import type { Matrix } from "../format";
import { make } from "../../page/dom";
import { type Promised, STATES } from "./states";

const FRAMES: [Promised, string][] = [
  ["both", "the protocol promises safety, and service after the faults"],
  ["safe", "the protocol promises safety only"],
  ["live", "the protocol promises only service after the faults"],
  ["nothing", "the protocol promises nothing"],
];

/** One line above the matrix, with the signs that it has. */
export function signs({ rows }: Matrix): HTMLElement {
  const list = make("ul", { class: "signs" });
  for (const [state, { sign, short }] of Object.entries(STATES)) {
    if (!rows.some(({ cells }) => cells.some((cell) => cell.state === state))) continue;
    list.append(make("li", {}, make("span", { class: `cell ${state}`, "aria-hidden": "true" }, sign), short));
  }
  list.append(make("li", {}, make("span", { class: "cell sample promised-both" }), "full frame: safety and service are promised"));
  return list;
}

export function legend(): HTMLElement {
  const list = make("ul", { class: "key" });
  for (const [state, { sign, word, about }] of Object.entries(STATES)) {
    const box = make("span", { class: `cell ${state}` }, sign);
    list.append(make("li", {}, box, make("span", {}, make("b", {}, word), `: ${about}`)));
  }
  for (const [promised, words] of FRAMES) {
    list.append(make("li", {}, make("span", { class: `cell sample promised-${promised}` }), words));
  }
  list.append(make("li", {}, make("span", { class: "cell broken" }, BROKEN), "a broken promise"));
  return list;
}

/** The sign of a cell with a broken promise. */
export const BROKEN = "✗!";
