// Buttons, keys and gestures that move the timeline.

import { button, make } from "../page/dom";
import type { Timeline } from "./timeline";

export function controls(timeline: Timeline): HTMLElement {
  listen(timeline);
  const toggle = (words: string, option: "byTime" | "allKeys"): HTMLElement => {
    const box = make("input", { type: "checkbox" });
    box.addEventListener("change", () => {
      timeline[option] = box.checked;
      timeline.focus();
    });
    return make("label", {}, box, words);
  };
  return make(
    "div",
    { class: "tools" },
    button("Zoom in", "Show fewer operations", () => timeline.zoom(0.5)),
    button("Zoom out", "Show more operations", () => timeline.zoom(2)),
    button("All", "Show all operations", () => timeline.focus([])),
    timeline.conflict.size > 0 ? button("Conflict", "Show the conflict", () => timeline.focus()) : null,
    timeline.bars[0]?.times ? toggle("Real time", "byTime") : null,
    timeline.related.length < timeline.bars.length ? toggle("Other keys", "allKeys") : null,
  );
}

function listen(timeline: Timeline): void {
  const { frame } = timeline;
  const keys: Record<string, () => void> = {
    "+": () => timeline.zoom(0.5),
    "-": () => timeline.zoom(2),
    ArrowLeft: () => timeline.pan(-120),
    ArrowRight: () => timeline.pan(120),
  };
  frame.addEventListener("keydown", (event) => event.ctrlKey || event.metaKey || keys[event.key]?.());
  frame.addEventListener("dblclick", (event) => timeline.zoom(0.4, event.clientX));
  frame.addEventListener("pointerdown", (event) => frame.setPointerCapture(event.pointerId));
  frame.addEventListener("pointermove", (event) => frame.hasPointerCapture(event.pointerId) && timeline.pan(-event.movementX));
  const turn = (event: WheelEvent): void => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    timeline.zoom(event.deltaY < 0 ? 0.8 : 1.25, event.clientX);
  };
  frame.addEventListener("wheel", turn, { passive: false });
  addEventListener("resize", () => timeline.pan(0));
}
