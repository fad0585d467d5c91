// Shows the text of a terminal with its colours.

import { make } from "../page/dom";
import { visibleLines } from "../page/words";

/** The classes for the colours black to white. */
const COLOURS = ["faint", "red", "green", "yellow", "blue", "magenta", "blue", ""];

export function withColours(text: string): (HTMLElement | string)[] {
  const parts: (HTMLElement | string)[] = [];
  let [weight, colour] = ["", ""];
  text.split(/\x1b\[([\d;]*)m/).forEach((part, i) => {
    if (i % 2 === 0) {
      const style = `${weight} ${colour}`.trim();
      if (part !== "") parts.push(style === "" ? visibleLines(part) : make("span", { class: style }, visibleLines(part)));
      return;
    }
    for (const code of part.split(";").map(Number)) {
      if (code === 0) [weight, colour] = ["", ""];
      else if (code === 1) weight = "bold";
      else if (code === 2) weight = "faint";
      else if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) colour = COLOURS[code % 10]!;
    }
  });
  return parts;
}
