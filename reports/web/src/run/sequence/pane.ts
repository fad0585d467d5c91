// The diagram with the axis by steps: it follows the cursor, and pins the step that the user clicks.

import "./style.css";
import { make, scrolling } from "../../page/dom";
import { hideTip, showTip } from "../../page/tip";
import { count, counted, moment } from "../../page/words";
import type { Changed, Cursor } from "../cursor";
import { messageTip, stepNumber, stepTip } from "../describe";
import { laneTitle } from "../panes/names";
import { pinnedPast } from "../pinned";
import { Drawing } from "./drawing";
import { ofSmallRun, ofWindow, type Shown } from "./shown";

/** The width that the drawing has on A4 or Letter paper, in pixels. */
const PAPER = 520;

export class Sequence {
  private readonly about = make("p", { class: "quiet about" });
  private readonly missing = make("p", { class: "notice", hidden: "" });
  private readonly gutter = make("div", { class: "gutter" });
  private readonly scroller = scrolling("Diagram by steps");
  readonly element = make("div", { class: "sequence", hidden: "" }, this.about, make("div", { class: "plane" }, this.gutter, this.scroller), this.missing);
  private drawn: { shown: Shown; drawing: Drawing } | null = null;

  /** `small` has the places of the steps of a small run; null for other runs. */
  constructor(private readonly cursor: Cursor, private readonly small: number[] | null) {
    cursor.listen((_, changed) => this.update(changed));
    this.scroller.addEventListener("click", (event) => {
      const { place } = dataAt(event);
      if (place !== undefined) cursor.pin(Number(place));
    });
    this.scroller.addEventListener("pointermove", (event) => {
      const { place, message } = dataAt(event);
      if (place === undefined) return hideTip();
      showTip(event, message === undefined ? stepTip(cursor.run, Number(place)) : messageTip(cursor.run, Number(message)));
    });
    this.scroller.addEventListener("pointerleave", hideTip);

    // In a closed fold, the diagram has no width and cannot scroll.
    new ResizeObserver(() => this.drawn !== null && this.follow(this.drawn.drawing)).observe(this.scroller);
  }

  show(isShown: boolean): void {
    this.element.hidden = !isShown;
    this.drawn = null;
    this.update(new Set());
  }

  private update(changed: Changed): void {
    if (this.element.hidden) return;
    const old = this.drawn;
    if (this.drawn === null || this.isStale(this.drawn.shown, changed)) this.drawn = this.draw();
    this.highlight(this.drawn.drawing);
    if (this.drawn !== old || changed.has("place") || changed.has("pinned")) this.follow(this.drawn.drawing);
  }

  private isStale({ places, all }: Shown, changed: Changed): boolean {
    if (this.small === null && (changed.has("from") || changed.has("until") || changed.has("hiddenKinds"))) return true;
    const { place } = this.cursor.view;
    return changed.has("place") && places.length < all && (place < places[0]! || place > places.at(-1)!);
  }

  private draw(): { shown: Shown; drawing: Drawing } {
    const { run, view } = this.cursor;
    const shown = this.small === null ? ofWindow(run, view) : ofSmallRun(run, view, this.small);
    const drawing = new Drawing(run, shown);
    this.scroller.replaceChildren(drawing.element);
    this.element.style.setProperty("--on-paper", String(Math.min(1, PAPER / drawing.element.width.baseVal.value)));
    const name = ([lane, y]: [number, number]) => make("div", { class: `lane ${run.page.lanes[lane]!.is}`, style: `top: ${y - 10}px` }, laneTitle(run, lane));
    this.gutter.replaceChildren(...[...drawing.y].map(name));
    const which = this.small === null ? `from ${moment(view.from)} to ${moment(view.until)}` : "of operations, elections and faults";
    const part = shown.places.length < shown.all ? ` The diagram shows the ${count(shown.places.length)} around the cursor.` : "";
    this.about.textContent = `${counted(shown.all, "step")} ${which}.${part} Unlike in the charts, distances here do not show time. Click a step for its details.`;
    return { shown, drawing };
  }

  private highlight({ element, layout }: Drawing): void {
    const { run, view } = this.cursor;
    const past = pinnedPast(this.cursor);
    for (const part of element.querySelectorAll<SVGElement>("[data-place]")) {
      const [place, message] = [Number(part.dataset.place), part.dataset.message];
      const isOtherKind = view.kind >= 0 && message !== undefined && run.messages.kind[Number(message)] !== view.kind;
      part.classList.toggle("now", place === view.place);
      part.classList.toggle("pinned", place === view.pinned);
      part.classList.toggle("faded", isOtherKind || past?.[place] === 0);
    }
    this.element.classList.toggle("unpinned", view.pinned < 0);
    this.missing.hidden = this.small === null || view.pinned < 0 || layout.x.has(view.pinned);
    this.missing.textContent = `The pinned step ${stepNumber(run, view.pinned)} is not in this diagram. Choose “By time” to see it.`;
  }

  /** Scrolls sideways to the step at the cursor. */
  private follow({ layout }: Drawing): void {
    const x = layout.x.get(this.cursor.view.place);
    const { scrollLeft, clientWidth } = this.scroller;
    if (x !== undefined && (x < scrollLeft || x > scrollLeft + clientWidth)) this.scroller.scrollLeft = x - clientWidth / 2;
  }
}

function dataAt(event: Event): DOMStringMap {
  return (event.target as Element).closest<SVGElement>("[data-place]")?.dataset ?? {};
}
