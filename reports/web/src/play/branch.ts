// Another run beside the first one: its cluster, and what is different by now.

import { button, make } from "../page/dom";
import { moment, span } from "../page/words";
import { laneName } from "../run/describe";
import { lifeAt } from "../run/model/lives";
import { OK } from "../run/model/operations";
import type { Run } from "../run/model/run";
import { brokenPromises } from "./promises";
import { knowledge } from "./knowledge";
import { locks } from "./locks";
import type { Session } from "./session";
import { stage } from "./stage";
import { viewsOf } from "./view";

/** What can differ between two runs at a moment. */
const ROWS: [name: string, of: (run: Run, time: number) => string][] = [
  ["Leader", leader],
  ["Responses to clients", (run, time) => String(answers(run, time).length)],
  ["Longest time without a response", (run, time) => span(longestGap(run, time))],
  ["Leaders so far", (run, time) => String(run.lives.leaders.filter((one) => one.at <= time).length)],
  ["Broken promises", (run, time) => String(brokenPromises(run).filter((one) => one.at <= time).length)],
];

function leader(run: Run, time: number): string {
  const leads = run.nodes.filter((lane) => {
    const life = lifeAt(run.lives, lane, time);
    return life?.role === "leader" && life.is !== "down";
  });
  return leads.length === 0 ? "none" : leads.map((lane) => laneName(run, lane)).join(" and ");
}

function answers({ operations }: Run, time: number): number[] {
  const places = Array.from(operations.end, (_, i) => i);
  const done = places.filter((i) => operations.returned[i] === 1 && operations.ending[i] === OK && operations.end[i]! <= time);
  return done.map((i) => operations.end[i]!).sort((a, b) => a - b);
}

function longestGap(run: Run, time: number): number {
  const times = [0, ...answers(run, time), time];
  return Math.max(...times.slice(1).map((at, i) => at - times[i]!));
}

export function branch(session: Session): { element: HTMLElement; render: (hasNewRun: boolean) => void } {
  const element = make("section", { class: "branch", "aria-label": "The other run" });
  const [held, known] = [locks(), knowledge(null)];
  let draw = () => {};
  const rebuild = () => {
    const { other } = session;
    element.hidden = other === null;
    draw = () => {};
    if (other === null) return;

    // After a change, the place stays empty until the other run has this change too.
    element.style.visibility = other.base === session.choice ? "" : "hidden";
    const [drawn, views] = [stage(() => other.scene, "The cluster in the other run"), viewsOf(other.scene)];
    const rows = ROWS.map(([name, of]) => ({ of, cells: [make("td"), make("td")] as const, name: make("th", { scope: "row" }, name) }));
    const heads = ["", "this run", "the other run"].map((head) => make("th", { scope: "col" }, head));
    const caption = make("caption");
    const body = rows.map((row) => make("tr", {}, row.name, ...row.cells));
    const actions = [
      button("Go on with this run", "Continue with this run instead of the first one", () => session.closeOther(true)),
      button("Close", "Close the other run", () => session.closeOther(false)),
    ];
    element.replaceChildren(
      make("h2", {}, other.title),
      held.element,
      drawn.element,
      known.element,
      make("table", {}, caption, make("thead", {}, make("tr", {}, ...heads)), make("tbody", {}, ...body)),
      make("p", { class: "actions" }, ...actions),
    );
    draw = () => {
      const time = Math.min(session.time, other.scene.end);
      const view = views(time, session.isPlaying ? null : { message: null });
      for (const part of [held, drawn, known]) part.render(view);
      caption.textContent = `What differs at ${moment(time)}`;
      for (const { of, cells } of rows) {
        const values = [session.scene.run, other.scene.run].map((run) => of(run, time));
        cells.forEach((cell, i) => (cell.textContent = values[i]!));
        cells[1].classList.toggle("differs", values[0] !== values[1]);
      }
    };
  };
  const render = (hasNewRun: boolean) => {
    if (hasNewRun) rebuild();
    draw();
  };
  return { element, render };
}
