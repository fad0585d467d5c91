// Draws clients as rows and operations as bars.

import { make } from "../page/dom";
import { draw } from "../page/svg";
import { hideTip, showTip } from "../page/tip";
import { type Bar, type Data, type Interval, place } from "./format";

/** In pixels: the column of names, the margin, the axis, a row, a bar, and a character. */
const [LEFT, RIGHT, TOP, ROW, BAR, CHARACTER] = [96, 8, 26, 28, 22, 6.6];
/** With more visible bars, those outside the conflict are one shape without texts. */
const DETAILED = 1500;

function fitted(text: string, pixels: number): string {
  const [letters, most] = [[...text], Math.floor(pixels / CHARACTER)];
  if (letters.length <= most) return text;
  return most < 4 ? "" : `${letters.slice(0, most - 1).join("")}…`;
}

export class Timeline {
  readonly frame = make("div", { class: "timeline", tabindex: "0", role: "img", "aria-label": "The operations of each client" });
  readonly bars: Bar[];
  /** The faults, and the operations on the keys of the conflict. */
  readonly related: Bar[];
  readonly conflict: Set<number>;
  private readonly order: Map<number, number>;
  byTime = false;
  allKeys = false;
  view: Interval = [0, 1];

  constructor({ bars, checked }: Data) {
    this.bars = bars;
    this.conflict = new Set(checked.conflict.map((one) => one.index));
    this.order = new Map(checked.order.map((index, at) => [index, at + 1]));
    const keys = new Set(bars.filter((bar) => this.conflict.has(bar.operation.index)).map((bar) => bar.key));
    this.related = bars.filter((bar) => keys.size === 0 || keys.has(bar.key) || bar.status === "fault");
  }

  /** Shows these operations, or all if the list is empty. */
  focus(indices: Iterable<number> = this.conflict): void {
    const wanted = new Set(indices);
    const [from, until] = this.extent(this.bars.filter((bar) => wanted.size === 0 || wanted.has(bar.operation.index)));
    const margin = Math.max((until - from) / 8, 3);
    this.show(from - margin, until + margin);
  }

  /** Zooms around a point of the window, or around the middle. */
  zoom(factor: number, x?: number): void {
    const [from, until] = this.view;
    const share = x === undefined ? 0.5 : (x - this.frame.getBoundingClientRect().left - LEFT) / this.width;
    const length = Math.max((until - from) * factor, 2);
    const start = from + (until - from - length) * share;
    this.show(start, start + length);
  }

  pan(pixels: number): void {
    const [from, until] = this.view;
    const by = (pixels / this.width) * (until - from);
    this.show(from + by, until + by);
  }

  private get width(): number {
    return this.frame.clientWidth - LEFT - RIGHT;
  }

  private interval(bar: Bar): Interval {
    return (this.byTime ? bar.times : null) ?? bar.places;
  }

  private extent(bars: Bar[]): Interval {
    if (bars.length === 0) return [0, 1];
    return bars.map((bar) => this.interval(bar)).reduce((all, one) => [Math.min(all[0], one[0]), Math.max(all[1], one[1])]);
  }

  private x(at: number): number {
    const [from, until] = this.view;
    return LEFT + Math.min(Math.max((at - from) / (until - from), 0), 1) * this.width;
  }

  private show(from: number, until: number): void {
    const [first, last] = this.extent(this.bars);
    const length = Math.min(until - from, last - first + 2);
    const start = Math.min(Math.max(from, first - 1), last + 1 - length);
    this.view = [start, start + length];
    hideTip();
    this.frame.replaceChildren(this.drawing());
  }

  private drawing(): SVGElement {
    const [from, until] = this.view;
    const visible = (this.allKeys ? this.bars : this.related).filter((bar) => this.interval(bar)[1] >= from && this.interval(bar)[0] <= until);
    const clients = [...new Set(visible.map((bar) => bar.operation.client))].sort(new Intl.Collator("en", { numeric: true }).compare);
    const rows = new Map(clients.map((client, row) => [client, TOP + row * ROW]));
    const height = TOP + Math.max(clients.length, 1) * ROW;
    const crowd = draw("path", { class: "crowd" });
    // On paper, the drawing shrinks to the width of the sheet.
    const svg = draw("svg", { width: "100%", viewBox: `0 0 ${LEFT + this.width + RIGHT} ${height}` }, ...this.axis(height), crowd);
    for (const [client, y] of rows) svg.append(draw("text", { x: 8, y: y + 15 }, fitted(/^\d+$/.test(client) ? `client ${client}` : client, LEFT - 8)));
    let shape = "";
    // For each row: where the bar to the right starts.
    const taken = new Map<number, number>();
    for (const bar of visible.reverse()) {
      const [call, end] = this.interval(bar);
      const [x, y, width] = [this.x(call), rows.get(bar.operation.client)!, this.x(end) - this.x(call)];
      const gap = (taken.get(y) ?? LEFT + this.width) - x - width;
      taken.set(y, x);
      if (visible.length <= DETAILED || this.conflict.has(bar.operation.index)) svg.append(this.bar(bar, x, y, Math.max(width, 3), gap));
      else shape += `M${x.toFixed(1)} ${y}v${BAR}h${(width + 0.3).toFixed(1)}v-${BAR}z`;
    }
    crowd.setAttribute("d", shape);
    return svg;
  }

  private axis(height: number): SVGElement[] {
    const [from, until] = this.view;
    const least = Math.max(((until - from) / this.width) * 110, 1);
    const power = 10 ** Math.floor(Math.log10(least));
    const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
    const parts: SVGElement[] = [draw("text", { x: 8, y: 16, class: "tick" }, this.byTime ? "time" : "event")];
    for (let tick = Math.ceil(from / step); tick * step < until && parts.length < 100; tick++) {
      const [at, x] = [tick * step, this.x(tick * step)];
      const time = until < 1e9 ? `${at / 1e6} ms` : `${at / 1e9} s`;
      parts.push(draw("line", { x1: x, x2: x, y1: 4, y2: height }), draw("text", { x: x + 4, y: 16, class: "tick" }, this.byTime ? time : `${at}`));
    }
    return parts;
  }

  private bar({ operation, status }: Bar, x: number, y: number, width: number, gap: number): SVGElement {
    const position = this.order.get(operation.index);
    const mark = this.conflict.has(operation.index) ? "conflict" : position === undefined ? "" : "ordered";
    const text = position === undefined ? operation.text : `${operation.text}  #${position}`;
    const isBeside = gap > width && fitted(text, width - 10) !== text;
    const label = draw("text", { x: x + 4 + (isBeside ? width : 0), y: y + 15 }, fitted(text, (isBeside ? gap : width) - 10));
    const group = draw("g", { class: `op ${status} ${mark}` }, draw("rect", { x, y, width, height: BAR, rx: 3 }), label);
    group.addEventListener("pointermove", (event) => showTip(event, [text, `client ${operation.client}, ${place(operation)}`]));
    group.addEventListener("pointerleave", hideTip);
    return group;
  }
}
