// The selected step of the story. It moves the cursor, and follows the cursor to other steps of the story.

import type { Cursor } from "../cursor";
import type { Mark } from "../model/moments";

export class Selection {
  private readonly listeners: ((index: number) => void)[] = [];

  constructor(
    private readonly cursor: Cursor,
    private readonly marks: Mark[],
    public index: number,
  ) {
    cursor.listen(({ place }, changed) => {
      if (changed.has("place")) this.follow(place);
    });
  }

  /** Calls the listener now, and after each change. */
  listen(listener: (index: number) => void): void {
    this.listeners.push(listener);
    listener(this.index);
  }

  /** Selects a step. An index outside the story selects its first or last step. */
  select(wanted: number): void {
    const index = Math.min(Math.max(wanted, 0), this.marks.length - 1);
    const mark = this.marks[index];
    if (mark === undefined) return;

    this.cursor.pinOrGoTo(mark);
    this.show(index);
  }

  private follow(place: number): void {
    // Several rows can belong to one step of the run, and the page may lack the step of a row.
    const selected = this.marks[this.index];
    const isThere = selected?.place === -1 ? selected.at === this.cursor.view.time : selected?.place === place;
    if (isThere || place < 0) return;

    const index = this.marks.findIndex((mark) => mark.place === place);
    if (index >= 0) this.show(index);
  }

  private show(index: number): void {
    this.index = index;
    for (const listener of this.listeners) listener(index);
  }
}
