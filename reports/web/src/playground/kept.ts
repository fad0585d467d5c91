// Keeps the user's text in the browser: for a reload of this tab, and for the next visit.

import type { Draft } from "./link";

const KEY = "splitbrain.playground/1";

/** A browser can refuse to store anything. The history of the tab then still survives a reload. */
export function keep(draft: Draft, isOwn: boolean): void {
  for (const storage of isOwn ? (["sessionStorage", "localStorage"] as const) : (["sessionStorage"] as const)) {
    try {
      window[storage].setItem(KEY, JSON.stringify(draft));
    } catch {
      history.replaceState(draft, "");
    }
  }
}

export function kept(): Draft | null {
  const found = [history.state, stored("sessionStorage"), stored("localStorage")].find((draft) => typeof draft?.text === "string");
  return found === undefined ? null : { text: found.text, seed: String(found.seed ?? ""), bug: String(found.bug ?? "") };
}

function stored(storage: "sessionStorage" | "localStorage"): unknown {
  try {
    return JSON.parse(window[storage].getItem(KEY) ?? "null");
  } catch {
    return null;
  }
}
