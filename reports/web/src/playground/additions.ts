// Copies the user's clicks and the planted bug into the user's text.
//
// Only the engine knows how to write them. But it writes the whole scenario anew, for one seed and without comments.

import type { Act } from "../play/acts";
import { tablesAt, valueAt, withElement, withTable, withValue } from "./insert";
import { partsOf } from "./outline";

/** `written` is the engine's scenario with the acts. Its faults with an id above `lastId` are acts. */
export function withActs(text: string, acts: readonly Act[], written: string, lastId: number): string {
  for (const [place, pairs] of tablesAt(written, "faults").entries()) {
    // The id determines the random choices of a fault. It needs no key if it is the fault's position.
    const id = Number(pairs.find(([key]) => key === "id")?.[1] ?? place + 1);
    if (id <= lastId) continue;

    const others = pairs.filter(([key]) => key !== "id");
    const isPosition = id === tablesAt(text, "faults").length + 1;
    text = withTable(text, "faults", isPosition ? others : [...others, ["id", String(id)]]);
  }

  // The engine writes the user's messages and requests after those of the scenario.
  const messages = acts.filter((act) => "nth" in act).length;
  const requests = acts.filter((act) => act.verb === "ask").length;
  for (const [list, added] of [["messages", messages], ["operations", requests]] as const) {
    const all = tablesAt(written, list);
    for (const pairs of all.slice(all.length - added)) text = withTable(text, list, pairs);
  }

  if (requests === 0) return text;

  // Requests come from a further client. It is the last one, so its number is the number of clients.
  const client = new Map(tablesAt(written, "operations").at(-1)).get("client")!;
  text = withValue(text, "clients.count", client.replace(/\D/g, ""));
  for (const path of ["clients.guests", "clients.others-random"]) {
    const value = valueAt(written, path);
    if (value !== undefined) text = withValue(text, path, value);
  }
  return text;
}

/** `written` is the engine's scenario with the bug. It shows which option of which protocol takes the bug. */
export function withBug(text: string, bug: string, written: string): string {
  const name = JSON.stringify(bug);
  const list = partsOf(written).find(({ path, start, end }) => path.endsWith("bugs") && written.slice(start, end).includes(name));
  if (list === undefined || valueAt(text, list.path)?.includes(name)) return text;

  return withElement(text, list.path, name);
}
