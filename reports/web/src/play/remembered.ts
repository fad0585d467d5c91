// Keeps what the user has done to a run in its entry of the browser's history, so that a reload and Back restore it.

import type { Choice } from "./engine";
import type { Start } from "./format";
import type { Session } from "./session";

interface Entry {
  /** The scenario of the command. A later command may serve another one at the same address. */
  scenario: string;
  changes: Pick<Choice, "seed" | "bugs" | "without" | "acts">;
}

export function recalled({ scenario }: Start): Partial<Choice> {
  const entry = history.state as Entry | null;
  return entry?.scenario === scenario ? entry.changes : {};
}

/** Stores each change of the session from now on. */
export function remember({ scenario }: Start, session: Session): void {
  const { hash } = location;
  let known = session.choice;

  session.listen(() => {
    // The address can already name the next lesson.
    if (session.choice === known || location.hash !== hash) return;

    const { seed, bugs, without, acts } = (known = session.choice);
    history.replaceState({ scenario, changes: { seed, bugs, without, acts } } satisfies Entry, "");
  });
}
