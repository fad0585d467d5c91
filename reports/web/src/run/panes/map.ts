// The map of one moment: a square for each node, and the values of a key with their siblings. The live page has it, too.

import "./map.css";
import { colours, onColours } from "../../page/colours";
import { foreign, make } from "../../page/dom";
import { count, counted, label, moment } from "../../page/words";
import { laneName } from "../describe";
import { type Census, DOWN, NONE, siblingsOf, Spread } from "../model/replicas";
import type { Run } from "../model/run";

/** The width of the canvas and the largest square, in its own pixels. It is shown at half this size. */
const WIDTH = 1200;
const LARGEST = 72;
/** The most values that are listed, and the most nodes that are named for each. */
const LISTED = 6;
const NAMED = 6;

export class NodeMap {
  readonly choice = make("select");
  readonly canvas = make("canvas", { role: "img" });
  private readonly bar = make("p", { class: "bar" }, make("label", {}, "Each node's value of", this.choice));
  private readonly list = make("ul", { class: "values" });
  readonly element = make("div", { class: "map" }, this.bar, this.canvas, this.list);
  private last: { run: Run; time: number; census: Census } | null = null;

  constructor() {
    const again = (): void => {
      if (this.last !== null) this.render(this.last);
    };
    this.choice.addEventListener("change", again);
    onColours(again);
    this.canvas.addEventListener("pointermove", (event) => {
      const [node, { run, census }] = [this.nodeAt(event), this.last!];
      this.canvas.title = node === null ? "" : `${laneName(run, node)}: ${label(textOf(run, census.values[node]!), 200)}`;
    });
  }

  /** The place of the chosen key. */
  get key(): number {
    return this.last?.run.page.replicas?.keys.indexOf(this.choice.value) ?? -1;
  }

  nodeAt({ offsetX, offsetY }: MouseEvent): number | null {
    const nodes = this.last?.run.nodes.length ?? 0;
    const { columns } = gridOf(nodes);
    const side = this.canvas.clientWidth / columns;
    const node = Math.floor(offsetY / side) * columns + Math.floor(offsetX / side);
    return node >= 0 && node < nodes ? node : null;
  }

  render({ run, time }: { run: Run; time: number }): void {
    const { keys = [], until = null } = run.page.replicas ?? {};
    if (run !== this.last?.run) this.offer(keys);
    const census = new Spread(run, keys.indexOf(this.choice.value)).at(time);
    this.last = { run, time, census };
    this.canvas.hidden = until !== null && time >= until;
    if (this.canvas.hidden) {
      return this.list.replaceChildren(make("li", { class: "quiet" }, `Values from ${moment(until!)} on are left out to keep the report small.`));
    }
    drawGrid(this.canvas, run, census);
    this.canvas.setAttribute("aria-label", `${counted(run.nodes.length, "node")} at ${moment(time)}. The list that follows has their values.`);
    const listed = census.order.filter((value, age) => age < LISTED || value < 0);
    this.list.replaceChildren(...listed.map((value) => item(run, census, value)));
    const more = census.order.length - listed.length;
    if (more > 0) this.list.append(make("li", { class: "quiet" }, `and ${counted(more, "older value")}`));
  }

  private offer(keys: string[]): void {
    const chosen = keys.includes(this.choice.value) ? this.choice.value : (keys[0] ?? "");
    const sorted = [...keys].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
    this.choice.replaceChildren(...sorted.map((key) => make("option", { value: key }, label(key, 40))));
    this.choice.value = chosen;
    this.bar.hidden = keys.length === 0;
  }
}

function textOf({ page: { replicas } }: Run, value: number): string {
  if (value === DOWN) return "down";
  return replicas === undefined ? "up" : (replicas.values[value] ?? "no value");
}

function item(run: Run, { values, order }: Census, value: number): HTMLElement {
  const nodes = run.nodes.filter((node) => values[node] === value);
  const who = nodes.length <= NAMED ? nodes.map((node) => laneName(run, node)).join(" ") : `${count(nodes.length)} nodes`;
  const swatch = make("canvas", { width: "28", height: "28", "aria-hidden": "true" });
  drawSquare(swatch.getContext("2d")!, 0, 0, 28, value, order.indexOf(value));
  const { siblings, rest } = siblingsOf(textOf(run, value));
  const boxes = siblings.map((one) => make("span", { class: siblings.length > 1 ? "sibling" : "" }, foreign(one, 160)));
  const notes = [siblings.length > 1 ? `${siblings.length} siblings` : "", label(rest, 80)].filter((note) => note !== "");
  return make("li", {}, swatch, make("strong", {}, who), ...boxes, make("span", { class: "quiet" }, notes.join(", ")));
}

function gridOf(nodes: number): { columns: number; side: number; isNamed: boolean } {
  const side = Math.min(LARGEST, Math.floor(WIDTH / Math.sqrt(nodes * 2)));
  return { columns: Math.min(nodes, Math.floor(WIDTH / side)), side, isNamed: side === LARGEST };
}

function drawGrid(canvas: HTMLCanvasElement, run: Run, { values, order }: Census): void {
  const { columns, side, isNamed } = gridOf(values.length);
  [canvas.width, canvas.height] = [columns * side, Math.ceil(values.length / columns) * side];
  canvas.style.width = `${canvas.width / 2}px`;
  const context = canvas.getContext("2d")!;
  context.font = `22px ${colours().font}`;
  context.textAlign = "center";
  values.forEach((value, node) => {
    const [x, y] = [(node % columns) * side, Math.floor(node / columns) * side];
    const margin = isNamed ? 15 : 1;
    drawSquare(context, x + margin, y, side - 2 * margin, value, order.indexOf(value));
    context.fillStyle = colours().soft;
    if (isNamed) context.fillText(laneName(run, node), x + side / 2, y + side - 8);
  });
}

/** The latest value fills its square, an older one has a smaller square, and a node that is down has a cross. */
function drawSquare(context: CanvasRenderingContext2D, x: number, y: number, side: number, value: number, age: number): void {
  const { faint, ink, epochs } = colours();
  if (value === DOWN) {
    context.strokeStyle = ink;
    context.lineWidth = 2;
    return context.stroke(new Path2D(`M${x} ${y}l${side} ${side}m0 ${-side}l${-side} ${side}`));
  }
  context.fillStyle = faint;
  context.fillRect(x, y, side, side);
  if (value === NONE) return;
  const inset = age === 0 ? 0 : side / 5;
  context.fillStyle = epochs[Math.min(age, epochs.length - 1)]!;
  context.fillRect(x + inset, y + inset, side - 2 * inset, side - 2 * inset);
}
