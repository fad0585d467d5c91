// Who knows what: a heat map of nodes over time, and the map of the nodes at the cursor.

import { colours } from "../../page/colours";
import { make, section } from "../../page/dom";
import { attachGestures } from "../canvas/gestures";
import { Plane } from "../canvas/plane";
import type { Cursor } from "../cursor";
import { laneName } from "../describe";
import { Spread } from "../model/replicas";
import type { Run } from "../model/run";
import { NodeMap } from "./map";

const AXIS = 22;
/** The most rows. With more nodes, several share a row. */
const ROWS = 50;
/** The width of a cell, and the height that a name needs, in pixels. */
const CELL = 3;
const NAME = 18;

/** Null if the nodes show no keys. */
export function spread(cursor: Cursor): HTMLElement | null {
  const { run } = cursor;
  if (run.page.replicas === undefined) return null;
  const part = section(
    "spread",
    "How values spread",
    "Time runs from left to right. Each row is a node, or a group of nodes in a large cluster. The stronger the colour, the more of them have the latest value of the chosen key, which is the newest value that any live node has. Click to move the cursor.",
    "Below, each node is a square, at the time of the cursor. A full square has the latest value, a small one an older value, an empty one none, and a cross is a node that is down. Siblings are concurrent writes that a node keeps side by side.",
  );
  const map = new NodeMap();
  map.render({ run, time: cursor.view.time });
  const { each, rows, high } = rowsOf(run);
  const plane: Plane = new Plane(cursor, {
    label: "Heat map of the nodes that have the latest value, over time",
    height: () => AXIS + rows * high + 4,
    draw: () => drawHeat(plane, run, map.key),
    redraw: [],
  });
  for (let row = 0; row < rows; row += Math.ceil(NAME / high)) {
    const name = make("span", { class: "lane" }, laneName(run, row * each));
    name.style.top = `${AXIS + (row + 0.5) * high - 10}px`;
    plane.gutter.append(name);
  }
  attachGestures(plane, { click: (x) => cursor.goTo(plane.time(x)), hover: () => {}, leave: () => {} });
  map.choice.addEventListener("change", () => plane.redraw());
  cursor.listen(({ time }, changed) => {
    if (changed.has("time")) map.render({ run, time });
  });
  part.append(plane.element, map.element);
  return part;
}

/** The number of nodes in each row, the number of rows, and their height. */
function rowsOf({ nodes }: Run): { each: number; rows: number; high: number } {
  const each = Math.ceil(nodes.length / ROWS);
  const rows = Math.ceil(nodes.length / each);
  return { each, rows, high: Math.min(NAME, Math.floor((4 * ROWS) / rows)) };
}

function drawHeat(plane: Plane, run: Run, key: number): void {
  const { context } = plane;
  const { each, rows, high } = rowsOf(run);
  const followed = new Spread(run, key);
  plane.drawMarks(AXIS, AXIS + rows * high, 10);
  context.fillStyle = colours().epochs[0]!;
  const end = Math.min(plane.width, plane.x(run.page.replicas?.until ?? run.end));
  for (let x = 0; x < end; x += CELL) {
    const { values, order } = followed.at(plane.time(x));
    for (let row = 0; row < rows && order[0]! >= 0; row++) {
      const group = values.subarray(row * each, (row + 1) * each);
      context.globalAlpha = group.reduce((sum, value) => sum + Number(value === order[0]), 0) / group.length;
      context.fillRect(x, AXIS + row * high, CELL, each === 1 ? high - 2 : high);
    }
  }
  context.globalAlpha = 1;
}
