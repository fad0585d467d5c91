// The page of a run: loads and decodes it, and creates the parts of the page.

import "../page/style.css";
import "./style.css";
import { Cursor } from "./cursor";
import type { Moments, Report } from "./format";
import { listenToKeys, runHelp } from "./keys";
import { type Moment, momentsOf } from "./model/moments";
import { isCrowd } from "./model/replicas";
import { decode, type Run } from "./model/run";
import { about } from "./panes/about";
import { charts } from "./panes/charts";
import { details } from "./panes/details";
import { diagram } from "./panes/diagram";
import { events } from "./panes/events";
import { header } from "./panes/header";
import { moments } from "./panes/moments";
import { operations } from "./panes/operations";
import { overview } from "./panes/overview";
import { spread } from "./panes/spread";
import { state } from "./panes/state";
import { story } from "./panes/story";
import { toolbar } from "./panes/toolbar";
import { make } from "../page/dom";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { mountTip } from "../page/tip";
import { label } from "../page/words";

start("run", async () => {
  const report = await load<Report>("run", "run", ["splitbrain.page/1"]);
  const run = decode(report);
  const cursor = new Cursor(run);
  if (run.violation !== null) begin(cursor, run);
  mount(cursor, report.moments);
  // Times in nanoseconds.
  return { cursor: () => cursor.view.time, window: () => [cursor.view.from, cursor.view.until] };
});

/** Starts at the violation, because readers want to see it first. */
function begin(cursor: Cursor, { violation }: Run): void {
  if (violation!.place >= 0) cursor.pin(violation!.place);
  else cursor.goTo(violation!.at);
}

/** A story that takes a small part of the run would be too narrow to read. */
function frame(cursor: Cursor, chosen: Moment[]): void {
  const { end } = cursor.run;
  const [from, until] = [chosen[0]?.at ?? 0, Math.max(chosen.at(-1)?.at ?? 0, cursor.view.time)];
  const margin = Math.round((until - from) / 10);
  if (margin > 0 && until - from < end / 4) cursor.set({ from: Math.max(0, from - margin), until: Math.min(end, until + margin) });
}

function mount(cursor: Cursor, told: Moments): void {
  const { page: run } = cursor.run;
  document.title = `${label(run.head.scenario, 80)}, seed ${label(run.head.seed)}`;
  mountTip();
  const help = runHelp();
  const chosen = momentsOf(cursor.run, told);
  frame(cursor, chosen);
  // A row or a circle for each node of a large cluster would show nothing.
  const isMap = isCrowd(cursor.run) && run.replicas !== undefined;
  const opening = header(cursor, isMap ? null : moments(cursor, chosen, told), ...about(cursor, told));
  const sticky = make("div", { class: "sticky" }, toolbar(cursor, help.toggle), overview(cursor));
  const [main, below] = isMap ? [spread(cursor), null] : [diagram(cursor, chosen), spread(cursor)];
  const panes = [make("div", { class: "around" }, main, details(cursor)), below, operations(cursor), charts(cursor), isMap ? null : state(cursor), events(cursor), story(run.story)];
  page().replaceChildren(opening, sticky, ...panes.filter((pane) => pane !== null), help.element);
  listenToKeys(cursor, chosen, help.toggle);
}
