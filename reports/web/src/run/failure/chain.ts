// The chain of reasons: the facts from which the violation follows. Each selects its step in the diagram.

import { make } from "../../page/dom";
import { label, moment } from "../../page/words";
import type { Run } from "../model/run";
import type { Failure, Link } from "./format";
import { prose } from "./rows";
import type { Selection } from "./selection";

/** Null if the violation follows from one step, or from steps that are missing. */
export function chainOfReasons(run: Run, failure: Failure, selection: Selection): HTMLElement | null {
  if (failure.chain.length === 0) return null;

  const items = failure.chain.map((link) => make("li", {}, linkButton(run, failure, link, selection)));
  return make("section", { id: "why", "aria-label": "Why" }, make("h2", {}, "Why"), make("ol", {}, ...items));
}

function linkButton(run: Run, { steps, violation }: Failure, { rows, text, breaks }: Link, selection: Selection): HTMLElement {
  const last = rows.at(-1) ?? 0;
  const words = make("span", { class: last === violation ? "fails" : "" }, prose(run, text));
  if (breaks !== null) words.append(" ", make("b", { class: "fails" }, `(the first rule that fails: ${label(breaks, 80)})`));

  const place = `${rows.length > 1 ? "steps" : "step"} ${rows.map((row) => row + 1).join(", ")}`;
  const button = make("button", { type: "button" }, make("span", { class: "quiet" }, moment(steps[last]?.at ?? 0)), words, make("span", { class: "quiet" }, place));

  button.addEventListener("click", () => selection.select(last));
  selection.listen((index) => button.setAttribute("aria-pressed", String(rows.includes(index))));
  return button;
}
