// Keeps each text that the user has written in the browser, for the next visit.
//
// Each draft has a key of its own, which is written only once. So tabs cannot overwrite each other's drafts.

/** The start of each key. The one draft of version 1.0 has no more than this. */
const PREFIX = "splitbrain.playground/1";

/** The seed and the bug may be empty. */
export interface Draft {
  text: string;
  seed: string;
  bug: string;
  /** When the user last changed it, as `Date.now` gives it; 0 if this is unknown. */
  at: number;
}

/** The drafts that the browser has refused to store. They last until the page is closed. */
const unstored = new Map<string, Draft>();

/**
 * Stores a draft in the place of the one with the text `before`, which the user has edited. All other drafts stay.
 * An empty text needs no draft. Returns false if the browser refuses.
 */
export function keep(draft: Draft, before: string): boolean {
  const edited = all().filter(([, { text }]) => text === before);
  const key = `${PREFIX}/${draft.at}-${Math.random().toString(36).slice(2)}`;
  const replaced = edited[0]?.[0];
  if (replaced !== undefined) unstored.delete(replaced);

  try {
    if (draft.text !== "") localStorage.setItem(key, JSON.stringify(draft));
    if (replaced !== undefined) localStorage.removeItem(replaced);
    return true;
  } catch {
    if (draft.text !== "") unstored.set(key, draft);
    return false;
  }
}

/** The newest comes first. */
export function kept(): Draft[] {
  return all().map(([, draft]) => draft);
}

function all(): [key: string, draft: Draft][] {
  const drafts = [...unstored];
  for (const key of storedKeys()) {
    const draft = read(key);
    if (draft !== null) drafts.push([key, draft]);
  }

  return drafts.sort(([, a], [, b]) => b.at - a.at);
}

function storedKeys(): string[] {
  try {
    return Object.keys(localStorage).filter((key) => key === PREFIX || key.startsWith(`${PREFIX}/`));
  } catch {
    return [];
  }
}

function read(key: string): Draft | null {
  try {
    const { text, seed, bug, at } = JSON.parse(localStorage.getItem(key) ?? "{}");
    return typeof text === "string" ? { text, seed: String(seed ?? ""), bug: String(bug ?? ""), at: Number(at) || 0 } : null;
  } catch {
    return null;
  }
}
