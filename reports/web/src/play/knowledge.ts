// Who has which value. In a large cluster, this map replaces the picture, and the user chooses nodes on it.

import { make } from "../page/dom";
import { isCrowd } from "../run/model/replicas";
import { NodeMap } from "../run/panes/map";
import type { View } from "./view";

/** Opens the menu of a node at a point of the window. */
type Choose = (node: number, x: number, y: number) => void;

export function knowledge(choose: Choose | null): { element: HTMLElement; render: (view: View) => void } {
  const map = new NodeMap();
  const number = make("input", { type: "number", min: "1", value: "1", required: "" });
  const form = make("form", { class: "bar" }, make("label", {}, "Click a node, or enter its number", number), make("button", {}, "Inject a fault"));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const { left, bottom } = number.getBoundingClientRect();
    choose?.(number.valueAsNumber - 1, left, bottom);
  });
  map.canvas.addEventListener("click", (event) => {
    const node = map.nodeAt(event);
    if (node !== null) choose?.(node, event.clientX, event.clientY + 8);
  });
  map.element.append(form);
  const render = (view: View): void => {
    const { run } = view;
    map.element.hidden = run.page.replicas === undefined && !isCrowd(run);
    form.hidden = choose === null || !isCrowd(run);
    number.max = String(run.nodes.length);
    if (!map.element.hidden) map.render(view);
  };
  return { element: map.element, render };
}
