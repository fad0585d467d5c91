// The grid of kinds of request by action: which faults the swarm has tried.

import type { Requests } from "../format";
import { foreign, make, scrolling, section } from "../../page/dom";
import { count } from "../../page/words";

const MOST_ROWS = 500;

export function requests(grid?: Requests): HTMLElement | null {
  if (grid === undefined) return null;
  const part = section(
    "requests",
    "Faults at each kind of request",
    "This table shows which faults were injected into which requests. Each row is a kind of request, identified by its sender, its destination and port, and its name without ids. Each column is a fault that can affect such a request.",
    "To cover more of the table, use more seeds or a longer duration. That does not help where the scenario excludes a fault or spares a service. A request that no run has sent has no row.",
  );
  const cells = grid.rows.flatMap(([, tried]) => tried).filter((tried) => tried !== null);
  const share = `${count(cells.filter((tried) => tried).length)} of ${count(cells.length)} possible faults were tried, in all runs of the command that wrote this report.`;
  const cut = grid.rows.length > MOST_ROWS ? ` The table has the first ${count(MOST_ROWS)} kinds.` : "";
  const heads = ["request", ...grid.actions].map((text) => make("th", { scope: "col" }, foreign(text)));
  const rows = grid.rows.slice(0, MOST_ROWS).map(([kind, tried]) => make("tr", {}, make("th", { scope: "row" }, foreign(kind, 200)), ...tried.map(cell)));
  part.append(
    make("p", { class: "quiet" }, `${share} ✓ tried, ○ not tried, empty: not possible.${cut}`),
    scrolling("Table: faults at each kind of request", make("table", {}, make("thead", {}, make("tr", {}, ...heads)), make("tbody", {}, ...rows))),
  );
  return part;
}

function cell(tried: boolean | null): HTMLElement {
  if (tried === null) return make("td");
  return tried ? make("td", { class: "tried", "aria-label": "tried" }, "✓") : make("td", { class: "untried", "aria-label": "not tried" }, "○");
}
