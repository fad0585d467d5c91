// Names of contenders, and lists that can be opened.

import type { Contender } from "../format";
import { foreign, make } from "../../page/dom";
import { count } from "../../page/words";

/** Explains names such as `latency.p99`, if one of these texts has one. */
export function percentiles(texts: string[]): HTMLElement | null {
  if (!texts.some((text) => /\.p\d/.test(text))) return null;
  const words =
    "In names such as latency.p50, p50 is the median of a run, and p99 is the value that 99% of its samples do not exceed.";
  return make("p", { class: "quiet" }, words);
}

export function names(contenders: Contender[]): HTMLElement[] {
  return contenders.map((one) => foreign(one.name));
}

/** `a, b and c`, or `a, b and 5 more`. */
export function inList(things: Node[], most = 8): DocumentFragment {
  const list = document.createDocumentFragment();
  const told = things.length > most ? things.slice(0, most - 1) : things;
  told.forEach((thing, i) => {
    const isLast = i === told.length - 1 && told.length === things.length;
    if (i > 0) list.append(isLast ? " and " : ", ");
    list.append(thing);
  });
  if (told.length < things.length) list.append(` and ${count(things.length - told.length)} more`);
  return list;
}

/** Content that is created when the reader opens it. */
export function unfolding(summary: (Node | string)[], fill: () => Node[], isOpen = false): HTMLDetailsElement {
  const folded = make("details", { class: "fold" }, make("summary", {}, ...summary));
  let isFilled = false;
  const open = () => {
    if (!isFilled) folded.append(...fill());
    isFilled = true;
  };
  folded.addEventListener("toggle", () => folded.open && open());
  if (isOpen) {
    open();
    folded.open = true;
  }
  return folded;
}
