// The parts that show the whole run at the cursor: the diagram, the charts, the states and the list of steps.

import { make } from "../page/dom";
import type { Cursor } from "./cursor";
import type { Report } from "./format";
import type { Mark } from "./model/moments";
import { isCrowd } from "./model/replicas";
import type { Run } from "./model/run";
import { charts } from "./panes/charts";
import { details } from "./panes/details";
import { diagram } from "./panes/diagram";
import { events } from "./panes/events";
import { logs } from "./panes/logs";
import { operations } from "./panes/operations";
import { overview } from "./panes/overview";
import { requests } from "./panes/requests";
import { spread } from "./panes/spread";
import { state } from "./panes/state";
import { toolbar } from "./panes/toolbar";
import { placesIn } from "./sequence/shown";

export function explorer(cursor: Cursor, report: Report, marks: Mark[], help: () => void): HTMLElement[] {
  const isMap = needsMap(cursor.run);
  const caused = placesIn(cursor.run, report.small?.steps ?? []);

  const panes = [
    make("div", { class: "sticky" }, toolbar(cursor, help), overview(cursor)),
    make("div", { class: "around" }, isMap ? spread(cursor) : diagram(cursor, marks, caused), details(cursor)),
    isMap ? null : spread(cursor),
    logs(cursor),
    operations(cursor),
    charts(cursor),
    isMap ? null : state(cursor),
    requests(report.requests),
    events(cursor),
  ];

  return panes.filter((pane) => pane !== null);
}

/** A row or a circle for each node of a large cluster would show nothing. */
export function needsMap(run: Run): boolean {
  return isCrowd(run) && run.page.replicas !== undefined;
}

/** Shows the span of the story. A run that passed is shown whole, unless its story would be too narrow to read. */
export function frame(cursor: Cursor, chosen: Pick<Mark, "at" | "place">[]): void {
  const { end, violation } = cursor.run;
  const first = chosen[0];
  const last = chosen.at(-1);
  if (first === undefined || last === undefined) return;

  const margin = Math.round((last.at - first.at) / 10);
  if (margin === 0 || (violation === null && last.at - first.at >= end / 4)) return;
  cursor.set({ from: Math.max(0, first.at - margin), until: Math.min(end, last.at + margin) });

  // A deadline can pass long after the last step that matters.
  if (cursor.view.time > cursor.view.until) cursor.pinOrGoTo(last);
}
