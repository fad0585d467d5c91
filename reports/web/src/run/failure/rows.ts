// The diagram of the story: the names of the lanes, and a numbered row for each step.

import { foreign, make, quoted } from "../../page/dom";
import { label, moment, shown } from "../../page/words";
import { givenName, laneName, sentence } from "../describe";
import { type Run, violated } from "../model/run";
import { keepArrowsDrawn } from "./arrows";
import type { Failure } from "./format";
import { closingDrawing, stepDrawing } from "./lanes";
import type { Selection } from "./selection";

const MOST_LETTERS = 400;

export function storyRows(run: Run, failure: Failure, selection: Selection): HTMLElement {
  const drawings = failure.steps.map((_, index) => stepDrawing(failure, index));
  keepArrowsDrawn(drawings, failure.lanes, failure.arrows);

  const buttons = drawings.map((drawing, index) => stepRow(run, failure, drawing, index));
  const rows = failure.violation === null ? [...buttons, closingRow(run, failure)] : buttons;
  const list = make("ol", {}, ...rows.map((row) => make("li", {}, row)));
  connect(list, buttons, selection);

  const { difference, operations } = failure;
  const notes = operations.map((line) => make("p", { class: "note operation" }, foreign(line, MOST_LETTERS)));
  const unplaced = difference?.index === null ? make("p", { class: "note planted" }, prose(run, difference.text)) : null;

  // Only the head of a table is repeated on each sheet of paper.
  const part = (tag: "thead" | "tbody", content: HTMLElement) => make(tag, {}, make("tr", {}, make("td", {}, content)));
  const sheet = make("table", { role: "presentation" }, part("thead", laneHeads(run, failure)), part("tbody", list));

  return make("div", { class: "storyline" }, sheet, ...notes, unplaced);
}

function laneHeads(run: Run, { lanes, roles }: Failure): HTMLElement {
  const heads = lanes.map((lane, column) => {
    const given = givenName(run, lane, 40) || label(roles[column] ?? "", 40);
    return make("span", { title: given }, make("b", {}, laneName(run, lane)), make("bdi", { class: "quiet" }, given));
  });

  return make("div", { class: "heads" }, ...heads);
}

function stepRow(run: Run, failure: Failure, drawing: HTMLElement, index: number): HTMLElement {
  const { steps, violation, difference } = failure;
  const step = steps[index]!;
  const words = make("span", { class: "caption" }, prose(run, step.caption));
  if (index === difference?.index) words.append(" ", make("b", { class: "planted" }, prose(run, difference.text)));
  if (index === violation) words.append(" ", fails(run));

  return make(
    "button",
    { type: "button", class: "storyrow" },
    drawing,
    make("span", { class: "number" }, String(index + 1)),
    words,
    make("span", { class: "time" }, moment(step.at)),
  );
}

/** The row of a property that fails after the last step. */
function closingRow(run: Run, { lanes, steps }: Failure): HTMLElement {
  return make(
    "div",
    { class: "storyrow closing" },
    closingDrawing(lanes, steps.at(-1)),
    make("span", { class: "number" }),
    make("span", { class: "caption" }, fails(run)),
    make("span", { class: "time" }, moment(run.violation?.at ?? run.end)),
  );
}

function fails(run: Run): HTMLElement {
  return make("b", { class: "fails" }, `✗ ${label(violated(run)?.property ?? "A property", 80)} fails`);
}

export function prose(run: Run, text: string): HTMLElement {
  return quoted(sentence(run, shown(text, MOST_LETTERS)), MOST_LETTERS);
}

/** Lets clicks and keys select a row. Only the selected row is a stop for the Tab key. */
function connect(list: HTMLElement, buttons: HTMLElement[], selection: Selection): void {
  buttons.forEach((button, index) => button.addEventListener("click", () => selection.select(index)));

  list.addEventListener("keydown", (event) => {
    const { index } = selection;
    const wanted = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: Infinity }[event.key];
    if (wanted === undefined || event.ctrlKey || event.metaKey || event.altKey) return;

    event.preventDefault();
    selection.select(wanted);
  });

  selection.listen((selected) => {
    buttons.forEach((button, index) => {
      button.setAttribute("aria-current", index === selected ? "step" : "false");
      button.tabIndex = index === selected ? 0 : -1;
    });

    // The reader may have scrolled on to other parts of the page.
    const isInSight = list.getBoundingClientRect().bottom > innerHeight / 4;
    if (list.contains(document.activeElement)) buttons[selected]?.focus({ preventScroll: !isInSight });
  });
}
