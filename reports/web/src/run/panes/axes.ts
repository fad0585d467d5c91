// The switch between the two axes of the diagram.

import { button, make } from "../../page/dom";

export type Axis = "steps" | "time";

/** Calls `show` with the first axis, and with each one that the user chooses. */
export function axisSwitch(first: Axis, show: (axis: Axis) => void): HTMLElement {
  const steps = button("By steps", "Draw the steps in causal order, however close in time they are", () => choose("steps"));
  const time = button("By time", "Draw all steps at their times", () => choose("time"));
  const choose = (axis: Axis) => {
    steps.setAttribute("aria-pressed", String(axis === "steps"));
    time.setAttribute("aria-pressed", String(axis === "time"));
    show(axis);
  };
  choose(first);
  return make("div", { class: "axes", role: "group", "aria-label": "Axis of the diagram" }, steps, time);
}
