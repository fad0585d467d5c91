// The page of a run: loads and decodes it, and creates the parts of the page.

import "../page/style.css";
import "./style.css";
import "./print.css";
import { Cursor } from "./cursor";
import { explorer, frame, needsMap } from "./explorer";
import { mountFailure } from "./failure/page";
import type { Report } from "./format";
import { toMoment } from "./jumps";
import { listenToKeys, runHelp } from "./keys";
import { momentsOf } from "./model/moments";
import { decode } from "./model/run";
import { about, truncated } from "./panes/about";
import { header, tabTitle } from "./panes/header";
import { moments } from "./panes/moments";
import { story } from "./panes/story";
import { fromFirstAction, placesIn } from "./sequence/shown";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { tables } from "../page/tables";
import { mountTip } from "../page/tip";

start("run", async () => {
  const report = await load<Report>("run", "run", ["splitbrain.page/1"]);
  const run = decode(report);
  const cursor = new Cursor(run);
  if (run.violation !== null) cursor.pinOrGoTo(run.violation);

  document.title = tabTitle(run, report.origin);
  page().classList.toggle("named", (report.names ?? report.sites) !== undefined);
  mountTip();

  if (report.failure === undefined) mountRun(cursor, report);
  else mountFailure(cursor, report, report.failure);

  // Times in nanoseconds.
  return { cursor: () => cursor.view.time, window: () => [cursor.view.from, cursor.view.until] };
});

/** The page of a run that passed, or of real servers: a few pictures, and then the whole run. */
function mountRun(cursor: Cursor, report: Report): void {
  const { run } = cursor;
  const chosen = momentsOf(run, report.moments);
  const caused = placesIn(run, report.small?.steps ?? []);
  const busy = run.violation === null ? fromFirstAction(run, caused) : [];
  frame(cursor, busy.length > 1 ? busy.map((place) => ({ at: run.steps.at[place]!, place })) : chosen);
  if (busy.length > 0) cursor.step(busy[0]!);

  const help = runHelp();
  const pictures = needsMap(run) ? null : moments(cursor, chosen, report.moments);
  const opening = header(cursor, report.origin, tables("small", report.small?.tables), pictures, about(cursor, report.moments), ...truncated(cursor));
  const parts = [opening, ...explorer(cursor, report, chosen, help.toggle), story(report.story), help.element];
  page().replaceChildren(...parts.filter((part) => part !== null));

  listenToKeys(cursor, {
    step: (by) => cursor.step(cursor.view.place + by),
    moment: (by) => toMoment(cursor, chosen, by),
    help: help.toggle,
  });
}
