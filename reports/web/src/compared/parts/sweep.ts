// A measure over a swept number: a curve for each contender, and the formula of its protocol.

import type { Plot } from "../format";
import { markName, quantity } from "../words";
import { type Box, drawColumns, drawFrame, drawLevels, xIn, yIn } from "../chart/axes";
import { Drawing } from "../chart/drawing";
import { Reader } from "../chart/reader";
import { fitting, linear, type Scale } from "../chart/scale";
import { lineStyle, swatch } from "../chart/series";
import { dots, draw, path, textWidth } from "../../page/svg";
import { foreign, make } from "../../page/dom";
import { label, NAME } from "../../page/words";

const HIGH = 340;

export function sweep(plots: Plot[]): HTMLElement {
  const titles = plots.map(({ x, y }) => make("option", {}, label(`${y[0]} by ${x[0]}`, 70)));
  const chosen = make("select", { "aria-label": "Plotted metric" }, ...titles);
  const caption = make("figcaption");
  const drawing = new Drawing(
    "Parameter sweep",
    (wide) => [wide, HIGH],
    (made) => {
      paint(made, plots[chosen.selectedIndex]!, reader);
      caption.replaceChildren(...legend(plots[chosen.selectedIndex]!));
    },
  );
  const reader: Reader = new Reader(drawing, "Parameter sweep");
  chosen.addEventListener("change", () => drawing.redraw());
  return make("figure", { id: "sweep" }, chosen, drawing.element, caption);
}

function legend({ key, x, curves }: Plot): HTMLElement[] {
  const lines = curves.map(({ name, law, formula }, i) => {
    const grows = law === null ? "" : `: ${law}`;
    return make("p", {}, swatch(i), " ", foreign(name + grows + (formula === null ? "" : `; thin line: ${formula[0]}`), NAME));
  });
  return x[0] === key ? lines : [...lines, make("p", { class: "quiet" }, "Each point is labelled with its value of ", foreign(key), ".")];
}

/** From 0, so that a small difference looks small, unless the values span two powers of ten. */
function scale(values: number[], name: (value: number) => string): Scale {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  return least > 0 && most >= 100 * least ? fitting(values, name) : linear(0, most, name);
}

function paint({ svg, width, height }: Drawing, { key, x, y, curves }: Plot, reader: Reader): void {
  const all = curves.flatMap(({ name, points }) => points.map(([swept, at, values]) => ({ name, swept, at, values })));
  all.sort((a, b) => a.at - b.at);
  const up = scale([...all.flatMap(({ values }) => values), ...curves.flatMap(({ formula }) => formula?.[1] ?? [])], markName(y[1]));
  const across = scale(all.map(({ at }) => at), markName(x[1]));
  if (x[0] === key) across.ticks = all.map(({ at, swept }) => ({ value: at, name: label(swept) }));
  const left = Math.max(24, ...up.ticks.map(({ name }) => textWidth(name))) + 12;
  const box: Box = { left, top: 20, right: width - 34, bottom: height - 40 };
  drawLevels(svg, box, up);
  drawColumns(svg, box, across);
  drawFrame(svg, box);
  svg.append(draw("text", { x: (left + box.right) / 2, y: height - 4, "text-anchor": "middle" }, label(x[0], 40)));
  const [xOf, yOf] = [xIn(box, across), yIn(box, up)];
  curves.forEach(({ points, formula }, i) => {
    const { stroke } = lineStyle(i);
    const places = (values: number[]) => points.map(([, at], n): [number, number] => [xOf(at), yOf(values[n] ?? 0)]);
    const medians = places(points.map(([, , values]) => values[0]));
    svg.append(
      draw("path", { d: points.map(([, at, [, low, high]]) => `M${xOf(at)} ${yOf(low)}V${yOf(high)}`).join(""), class: "whiskers", stroke }),
      draw("path", { d: path(medians), class: "line", ...lineStyle(i) }),
      draw("path", { d: dots(medians), class: "points", stroke }),
    );
    if (formula !== null) svg.append(draw("path", { d: path(places(formula[1])), class: "formula", stroke }));
    if (x[0] !== key) svg.append(...medians.map(([a, b], n) => draw("text", { x: a + 6, y: b - 7, class: "halo" }, label(points[n]![0]))));
  });
  const stops = all.filter(({ at }, i) => at !== all[i - 1]?.at);
  reader.read({
    ...box,
    many: stops.length,
    x: (i) => xOf(stops[i]!.at),
    tell: (i) => ({
      title: label(`${key} = ${stops[i]!.swept}`, 60),
      values: all.filter(({ at }) => at === stops[i]!.at).map(({ name, values }) => [name, quantity(y[1], values[0])]),
    }),
  });
}
