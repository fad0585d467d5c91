// The page of a failure: the violation and its story come first, and the rest of the run is folded.

import "./style.css";
import { fold, make } from "../../page/dom";
import { page } from "../../page/start";
import { tables } from "../../page/tables";
import { counted } from "../../page/words";
import type { Cursor } from "../cursor";
import { explorer, frame } from "../explorer";
import type { Report } from "../format";
import { toMoment } from "../jumps";
import { listenToKeys, runHelp } from "../keys";
import { placeOfStep } from "../model/steps";
import { about, truncated } from "../panes/about";
import { story } from "../panes/story";
import { chainOfReasons } from "./chain";
import { keepFitted } from "./fit";
import type { Failure } from "./format";
import { sidePanel } from "./panel";
import { storyRows } from "./rows";
import { Selection } from "./selection";
import { failureHeader, otherProperties, replayCommand } from "./summary";

const HOW = [
  "The counterexample shows the steps that led to the violation, from top to bottom. Click a step, or use the arrow keys, to see the state of its node before and after the step.",
  "Each node or client has a line. It is thick while the node leads, and dotted while it is down. An arrow runs from the step that sends a message to the step that receives it, and is grey if that step is left out. An arrow that stops short is still on its way, or lost if it ends in a cross.",
  "A dot marks the node that acts, a diamond a candidate, and a star a new leader. A cross is a crash, a ring a restart, and two bars are a pause. A bolt is another fault, and a hollow bolt is its end. A dashed line across all nodes is a fault of the network.",
];

export function mountFailure(cursor: Cursor, report: Report, failure: Failure): void {
  const { run } = cursor;
  const marks = failure.steps.map(({ step, at, caption }) => ({ at, place: placeOfStep(run.steps, step), words: caption }));
  const selection = new Selection(cursor, marks, failure.violation ?? marks.length - 1);
  frame(cursor, marks);
  selection.select(selection.index);

  const rows = storyRows(run, failure, selection);
  const panel = sidePanel(run, failure, selection);
  const main = make("section", { id: "failure", "aria-label": "How it happened" }, rows, panel);
  main.style.setProperty("--lanes", String(failure.lanes.length));

  // A reduced run is small too, but the user has not asked for its tables.
  const small = tables("small", report.small?.tables);
  const openTables = failure.isReduced ? null : small;
  const foldedTables = failure.isReduced && small !== null ? fold("Tables and costs", small) : null;

  const help = runHelp([["↑ ↓", "previous or next step of the counterexample, after a click on it"]]);
  const whole = fold(`The whole run: ${counted(run.page.head.steps, "step")}, with charts`, ...truncated(cursor), ...explorer(cursor, report, marks, help.toggle));
  whole.id = "whole";

  const text = story(report.story);
  const folds = about(cursor, report.moments);
  const how = fold("How to read the counterexample", ...HOW.map((words) => make("p", {}, words)));
  folds.prepend(...[how, foldedTables, text && fold("The counterexample as text", text)].filter((part) => part !== null));

  const parts = [failureHeader(run, report.origin, failure), chainOfReasons(run, failure, selection), main, otherProperties(run, report.origin, failure), replayCommand(run), openTables, folds, whole, help.element];
  page().classList.add("failed");
  page().replaceChildren(...parts.filter((part) => part !== null));
  keepFitted(main, rows, panel);

  // While the other steps are folded, the keys move through the story.
  const alongStory = (by: number) => {
    selection.select(selection.index + by);
    rows.querySelector<HTMLElement>("[aria-current=step]")?.focus();
  };
  listenToKeys(cursor, {
    step: (by) => (whole.open ? cursor.step(cursor.view.place + by) : alongStory(by)),
    moment: (by) => (whole.open ? toMoment(cursor, marks, by) : alongStory(by)),
    help: help.toggle,
  });
}
