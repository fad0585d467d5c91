// A list that follows the cursor and creates only its visible rows. Each row belongs to a step; a step can have several.

import type { Cursor } from "../cursor";
import { upperBound } from "../model/search";
import { make } from "../../page/dom";

export const ROW = 25;
/** Browsers cannot scroll lists with more rows than this. */
const TALLEST = 16_000_000;
const SPARE = 6;

interface Content {
  label: string;
  /** What a row is, in one word. */
  item: string;
  row: (place: number, row: number) => HTMLElement;
}

export class StepList {
  readonly element: HTMLDivElement = make("div", { class: "list", role: "listbox", tabindex: "0" });
  private readonly filler = make("div", { class: "filler", role: "presentation" });
  /** The place of the step of each row, in ascending order. */
  private places: ArrayLike<number> = [];
  /** The row that the user chose last; -1 for none. */
  private chosen = -1;
  /** The rows that exist, by their numbers. */
  private rows = new Map<number, HTMLElement>();
  // What the browser would have to lay out the page for, if it were asked each time.
  private top = 0;
  private height = 0;

  constructor(
    private readonly cursor: Cursor,
    private readonly content: Content,
  ) {
    this.element.setAttribute("aria-label", content.label);
    this.element.addEventListener("keydown", (event) => this.press(event));
    this.element.append(this.filler);
    this.element.addEventListener("scroll", () => {
      this.top = this.element.scrollTop;
      this.render();
    });
    new ResizeObserver(() => {
      this.height = this.element.clientHeight;
      this.reveal();
      this.render();
    }).observe(this.element);
    cursor.listen((_, changed) => {
      if (changed.has("place")) this.reveal();
      if (changed.has("place") || changed.has("pinned")) this.render();
    });
  }

  private get length(): number {
    return this.places.length;
  }

  private get spread(): number {
    return Math.min(ROW, TALLEST / Math.max(1, this.length));
  }

  /** Shows a row for each of these places. */
  show(places: ArrayLike<number>): void {
    this.chosen = -1;
    this.places = places;
    this.rows.clear();
    this.filler.style.height = `${this.length * this.spread}px`;
    this.filler.replaceChildren();
    this.top = this.element.scrollTop;
    this.reveal();
    this.render();
  }

  /** The row of the step at the cursor, or of the last before it that is in the list. */
  private row(): number {
    const { place } = this.cursor.view;
    return this.places[this.chosen] === place ? this.chosen : upperBound(this.places, place) - 1;
  }

  private press(event: KeyboardEvent): void {
    const direction = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (direction === undefined || this.length === 0 || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    this.choose(Math.min(Math.max(this.row() + direction * (event.shiftKey ? 10 : 1), 0), this.length - 1));
  }

  private choose(row: number): void {
    this.chosen = row;
    this.cursor.step(this.places[row]!);
    this.reveal();
    this.render();
  }

  /** Scrolls to the step at the cursor, unless it is visible. */
  private reveal(): void {
    const top = this.row() * this.spread;
    if (this.height === 0 || (top >= this.top + ROW && top <= this.top + this.height - 2 * ROW)) return;
    this.element.scrollTop = top - this.height / 2 + ROW / 2;
    this.top = this.element.scrollTop;
  }

  /** Updates the visible rows whose marks have changed. */
  refresh(): void {
    this.rows.clear();
    this.render();
  }

  private render(): void {
    const { element, spread } = this;
    const first = Math.max(0, Math.floor(this.top / spread) - SPARE);
    const last = Math.min(this.length, first + Math.ceil(this.height / ROW) + 2 * SPARE);
    const rows = new Map<number, HTMLElement>();
    const now = this.row();
    for (let row = first; row < last; row++) {
      const made = this.rows.get(row) ?? this.make(row);
      made.style.top = `${row * spread + (row - first) * (ROW - spread)}px`;
      made.classList.toggle("now", row === now);
      made.classList.toggle("pinned", this.places[row] === this.cursor.view.pinned);
      made.setAttribute("aria-selected", String(row === now));
      rows.set(row, made);
    }
    this.replace(rows);
    if (rows.has(now)) element.setAttribute("aria-activedescendant", rows.get(now)!.id);
    else element.removeAttribute("aria-activedescendant");
  }

  private replace(rows: Map<number, HTMLElement>): void {
    const isSame = rows.size === this.rows.size && rows.size > 0 && [...rows.keys()].every((row) => this.rows.has(row));
    this.rows = rows;
    if (isSame) return;
    const none = make("div", { class: "row none", role: "option", "aria-selected": "false", "aria-disabled": "true" }, `No ${this.content.item} matches.`);
    this.filler.replaceChildren(...(this.length === 0 ? [none] : rows.values()));
  }

  private make(row: number): HTMLElement {
    const place = this.places[row]!;
    const made = this.content.row(place, row);
    made.id = `${this.content.item}-${row}`;
    made.classList.add("row");
    made.classList.toggle("fault", this.cursor.run.steps.lane[place]! < 0);
    made.setAttribute("role", "option");
    made.setAttribute("aria-posinset", String(row + 1));
    made.setAttribute("aria-setsize", String(this.length));
    made.addEventListener("click", () => {
      this.cursor.pin(place);
      this.choose(row);
    });
    return made;
  }
}
