// The steps that led to the failure, as the command line prints them.

import { make, section } from "../../page/dom";
import { count, visibleLines } from "../../page/words";

const MOST = 200_000;

export function story(text: string): HTMLElement | null {
  if (text === "") return null;
  const part = section(
    "story",
    "How it happened, as text",
    "These are the steps that led to the violation, from top to bottom, as the command line prints them. Each node that took part has a column; the text on the right says what happened.",
  );
  const rest = text.length > MOST ? `\n… (abridged: ${count(text.length)} characters)` : "";
  part.append(make("pre", { tabindex: "0", role: "region", "aria-label": "The steps that led to the violation, as text" }, visibleLines(text.slice(0, MOST)) + rest));
  return part;
}
