// Buttons that show or hide the lines of each contender.

import { type Choice, DRAWN } from "../choice";
import { swatch } from "../chart/series";
import { button, foreign, make } from "../../page/dom";
import { count, NAME } from "../../page/words";

/** Null if there is only one contender. */
export function chips(choice: Choice): HTMLElement | null {
  const { contenders } = choice.data;
  if (contenders.length < 2) return null;
  const row = make("div", { class: "chips", role: "group", "aria-label": "Lines to draw" });
  const buttons = contenders.map((one, place) => {
    const chip = make(
      "button",
      { type: "button", class: "chip", title: "Show or hide this line" },
      swatch(place),
      foreign(one.name, NAME),
    );
    chip.addEventListener("click", () => choice.toggle(place));
    return chip;
  });
  row.append(...buttons);
  if (contenders.length > DRAWN) {
    const places = contenders.map((_, place) => place);
    row.append(
      button(`First ${DRAWN}`, `Draw the first ${DRAWN}`, () => choice.set({ drawn: new Set(places.slice(0, DRAWN)) })),
      button(`All ${count(contenders.length)}`, "Draw all", () => choice.set({ drawn: new Set(places) })),
    );
  }
  const mark = () =>
    buttons.forEach((chip, place) => chip.setAttribute("aria-pressed", String(choice.look.drawn.has(place))));
  choice.listen((changed) => changed.has("drawn") && mark());
  mark();
  return row;
}
