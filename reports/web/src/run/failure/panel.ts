// The panel beside the story: the states at the violation, and the logs and the node at the selected step.

import { foreign, make, quoted } from "../../page/dom";
import { count, exactly, moment } from "../../page/words";
import { laneName, sentence } from "../describe";
import type { Run } from "../model/run";
import type { Failure, State } from "./format";
import { logGrid } from "./logs";
import { nodeChange } from "./node";
import type { Selection } from "./selection";

const MOST_LETTERS = 2000;

export function sidePanel(run: Run, { steps, states }: Failure, selection: Selection): HTMLElement {
  const selected = make("div", { class: "selected" });

  // One fold serves all steps, so that it stays open.
  const detail = make("details");

  selection.listen((index) => {
    const step = steps[index];
    if (step === undefined) return;

    const number = index + 1;
    const lines = step.detail.split("\n").map((line) => make("p", {}, foreign(line, MOST_LETTERS)));
    const origin = make("p", { class: "quiet" }, `Step ${count(step.step)} of the whole run, at ${exactly(step.at)}`);
    detail.replaceChildren(make("summary", {}, `Step ${number} in full`), ...lines, origin);

    const logs = step.logs === null ? [] : [logGrid(run, step.logs, number)];
    const node = step.node === null ? [] : [nodeChange(run, step.node, number)];
    selected.replaceChildren(...logs, ...node, detail);
  });

  const attributes = { class: "side", tabindex: "0", role: "region", "aria-label": "The selected step and the states" };
  return make("div", attributes, stateList(run, states), selected);
}

function stateList(run: Run, { title, rows }: Failure["states"]): HTMLElement | null {
  if (rows.length === 0) return null;

  // Nodes in the same state share a line, so that the one that differs stands out.
  const isSame = (a: State, b: State) => a.label === b.label && a.text === b.text;
  const lines = rows
    .filter((state, index) => rows.findIndex((other) => isSame(other, state)) === index)
    .map((state) => {
      const names = rows.filter((other) => isSame(other, state)).map(({ lane }) => laneName(run, lane));
      const label = state.label === "" ? null : make("span", { class: "status", "data-tone": state.tone }, foreign(state.label));
      return make("li", {}, make("b", {}, names.join(", ")), " ", label, " ", quoted(state.text, MOST_LETTERS));
    });

  // Unlike the rest of the panel, these states do not follow the selection.
  const when = make("span", { class: "quiet" }, ` (${moment(run.violation?.at ?? run.end)})`);
  const heading = make("h2", {}, foreign(sentence(run, title), 200), when);

  return make("div", { class: "endstates" }, heading, make("ul", {}, ...lines));
}
