// The toolbar: buttons that move the cursor and the window, and the position of the cursor.

import type { Cursor } from "../cursor";
import { causeWords, stepNumber, who } from "../describe";
import { toFault, toLeader, toPast, toViolation } from "../jumps";
import { leaderLabel, wordingOf } from "../model/wording";
import { button, make } from "../../page/dom";
import { exactly } from "../../page/words";

export function toolbar(cursor: Cursor, help: () => void): HTMLElement {
  const bar = make("div", { class: "toolbar", role: "toolbar", "aria-label": "Cursor and window" });
  const step = (by: number) => () => cursor.step(cursor.view.place + by);
  const past = button("Causal past", "Fade everything that cannot have influenced the pinned step", () => togglePast(cursor), "c");
  past.setAttribute("aria-pressed", "false");
  const back = button("‹", "Previous step (left arrow)", step(-1));
  back.setAttribute("aria-label", "Previous step");
  const on = button("›", "Next step (right arrow)", step(1));
  on.setAttribute("aria-label", "Next step");
  const plus = button("+", "Zoom in (+)", () => cursor.zoom(0.5));
  plus.setAttribute("aria-label", "Zoom in");
  const minus = button("−", "Zoom out (-)", () => cursor.zoom(2));
  minus.setAttribute("aria-label", "Zoom out");
  bar.append(back, on);
  if (cursor.run.violation !== null) bar.append(button("Violation", "Go to the first violation", () => toViolation(cursor), "v"));
  if (cursor.run.page.faults.length > 0) bar.append(button("Fault", "Go to the next fault", () => toFault(cursor, 1), "f"));
  if (cursor.run.lives.leaders.length > 0) bar.append(button(leaderLabel(cursor.run), `Go to the next change of ${wordingOf(cursor.run).leader}`, () => toLeader(cursor, 1), "l"));
  bar.append(past, button("Zoom to past", "Zoom to the events that led to the pinned step", () => toPast(cursor), "z"), make("span", { class: "split" }), minus, plus, button("Whole run", "Show the whole run", () => cursor.show(0, cursor.run.end), "0"));
  bar.append(where(cursor), button("Keys", "List the keyboard commands", help, "?"));
  cursor.listen((view, changed) => {
    if (changed.has("past")) past.setAttribute("aria-pressed", String(view.past));
  });
  return bar;
}

/** Pins the step at the cursor first, if none is pinned. */
export function togglePast(cursor: Cursor): void {
  const past = !cursor.view.past;
  if (past && cursor.view.pinned < 0) cursor.pin(cursor.view.place);
  cursor.set({ past });
}

/** Shows the position of the cursor, and announces it to screen readers. */
function where(cursor: Cursor): HTMLElement {
  const time = make("b");
  const words = make("span");
  const line = make("p", { class: "where", id: "where", role: "status", "aria-live": "polite" }, time, words);
  const tell = () => {
    const { place } = cursor.view;
    time.textContent = exactly(cursor.view.time);
    words.textContent = place < 0 ? " before the first step" : ` step ${stepNumber(cursor.run, place)}: ${who(cursor.run, place)} ${causeWords(cursor.run, place, 100)}`;
    line.title = words.textContent;
  };
  cursor.listen((_, changed) => {
    if (changed.has("place") || changed.has("time")) tell();
  });
  tell();
  return line;
}
