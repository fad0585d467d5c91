// Charts of throughput over time, one below the other, with the same axes.

import { span, tail } from "../../page/words";
import { drawColumns, drawFrame, drawLevels, xIn, yIn } from "../chart/axes";
import type { Drawing } from "../chart/drawing";
import { exact } from "../chart/scale";
import { lineStyle } from "../chart/series";
import { draw, path, textWidth } from "../../page/svg";
import { rateWords, type Row } from "./rates";

const GAP = 22;
const BELOW = 40;

export function height(rows: Row[]): number {
  return Math.max(350, rows.length * 56) + BELOW;
}

/** Draws a chart for each row, and returns the positions on the time axis. */
export function paintPanels({ svg, width, height: high }: Drawing, rows: Row[]): { x: (time: number) => number; top: number; bottom: number } {
  const end = rows.reduce((most, { bin, rates }) => Math.max(most, bin * rates.length), 1);
  const most = rows.reduce((largest, { rates }) => Math.max(largest, ...rates), 0);
  const up = exact(0, (most || 1) * 1.06, rateWords, 3);
  const across = exact(0, end, (time) => span(time), Math.max(3, Math.min(10, width / 80)));
  const [left, right] = [Math.max(...up.ticks.map(({ name }) => textWidth(name))) + 14, width - 16];
  const x = xIn({ left, right, top: 0, bottom: 0 }, across);
  const each = (high - BELOW) / rows.length;
  rows.forEach(({ place, name, rates, bin, struck, ran }, i) => {
    const box = { left, right, top: GAP + i * each, bottom: (i + 1) * each };
    const steps = rates.map((_, n) => `V${(box.bottom - ((struck[n] ?? 0) / ran[n]!) * (each - GAP)).toFixed(1)}H${x((n + 1) * bin).toFixed(1)}`);
    svg.append(draw("path", { d: `M${left} ${box.bottom}${steps.join("")}V${box.bottom}Z`, class: "struck" }));
    drawLevels(svg, box, up);
    drawColumns(svg, box, across, i === rows.length - 1);
    drawFrame(svg, box);
    svg.append(
      draw("path", { d: path(rates.map((rate, n) => [x((n + 0.5) * bin), yIn(box, up)(rate)])), class: "line", stroke: lineStyle(place).stroke }),
      draw("text", { x: left, y: box.top - 5, class: "name" }, tail(name, 50)),
    );
  });
  svg.append(draw("text", { x: (left + right) / 2, y: high - 5, "text-anchor": "middle" }, "shaded: share of runs with an active fault"));
  return { x, top: GAP, bottom: high - BELOW };
}
