// Keeps the text that the user has written in the browser, for the next visit.

const KEY = "splitbrain.playground/1";

/** The seed and the bug may be empty. */
export interface Draft {
  text: string;
  seed: string;
  bug: string;
}

/** A browser can refuse to store anything. */
let latest: Draft | null = null;

export function keep(draft: Draft): void {
  latest = draft;
  try {
    localStorage.setItem(KEY, JSON.stringify(draft));
  } catch {
    // The address still has the text.
  }
}

export function kept(): Draft | null {
  if (latest !== null) return latest;

  try {
    const { text, seed, bug } = JSON.parse(localStorage.getItem(KEY) ?? "{}");
    return typeof text === "string" ? { text, seed: String(seed ?? ""), bug: String(bug ?? "") } : null;
  } catch {
    return null;
  }
}
