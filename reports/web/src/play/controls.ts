// The buttons below the cluster.

import { button, make, setText } from "../page/dom";
import { span } from "../page/words";
import { lowerBound, upperBound } from "../run/model/search";
import type { Session } from "./session";
import { SPEEDS } from "./speed";

/** Goes to the next moment with a step, or to the previous one if `by` is negative. */
export function step(session: Session, by: number): void {
  const { steps } = session.scene.run;
  session.play(false);
  // Several steps can have the same time.
  const place = by < 0 ? lowerBound(steps.at, session.time) - 1 : upperBound(steps.at, session.time);
  session.goTo(steps.at[Math.min(steps.length - 1, Math.max(0, place))] ?? 0);
}

export function controls(session: Session, ask: () => void, help: () => void): { element: HTMLElement; render: () => void } {
  const play = button("Play", "Play or pause (space)", () => session.play(!session.isPlaying));
  play.classList.add("play");
  const speed = make("output", { class: "quiet", "aria-live": "off" });
  const undo = button("Undo", "Take back the last change (u)", () => void session.undo());
  const redo = button("Redo", "Restore the change that you took back (r)", () => void session.redo());
  const question = button("Send a request", "Send a request to the cluster as a client (a)", ask);

  const element = make(
    "div",
    { class: "controls" },
    sign("◀", "Previous step", () => step(session, -1)),
    play,
    sign("▶", "Next step", () => step(session, 1)),
    sign("−", "Slower", () => session.pace(-1)),
    speed,
    sign("+", "Faster", () => session.pace(1)),
    undo,
    redo,
    question,
    button("Keys", "Show all keys (?)", help),
  );

  const render = () => {
    setText(play, session.isPlaying ? "Pause" : "Play");
    setText(speed, `1 s shows ${span(SPEEDS[session.speed]! * 1e9)}`);
    undo.setAttribute("aria-disabled", String(!session.canUndo));
    redo.setAttribute("aria-disabled", String(!session.canRedo));
    question.hidden = session.scene.requests.length === 0;
  };
  return { element, render };
}

/** A button with a sign instead of its name. */
function sign(text: string, name: string, press: () => void): HTMLElement {
  const made = button(text, name, press);
  made.setAttribute("aria-label", name);
  return made;
}
