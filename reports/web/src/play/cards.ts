// The clients in the drawing: a card for each one that has a role, and a small square for each of the others.

import { draw } from "../page/svg";
import { count, label, span } from "../page/words";
import { laneName, siteName } from "../run/describe";
import { lifeAt } from "../run/model/lives";
import type { Scene } from "./engine";
import { CLIENTS, type Place, WIDTH } from "./places";
import { DATABASE } from "./statuses";
import type { View } from "./view";

/** The most cards and squares. Further clients share one square. */
const [CARDS, SQUARES] = [12, 8];
const [TALL, GAP, SIDE] = [74, 10, 28];

export interface Clients {
  element: SVGGElement;
  /** Where messages to a client end, by its lane. */
  places: Map<number, Place>;
  /** The height of the whole drawing. */
  height: number;
  render(view: View): void;
}

/** `nodes` are the places of the nodes. Cards stand below them, and squares beside them. */
export function drawClients({ run, statuses }: Scene, nodes: Place[]): Clients {
  const withRole = run.clients.filter((lane) => statuses.role(lane) !== "");
  // The last one is the database.
  const carded = withRole.length <= CARDS ? withRole : [...withRole.slice(0, CARDS - 1), withRole.at(-1)!];
  const others = run.clients.filter((lane) => !carded.includes(lane));
  const top = Math.max(0, ...nodes.map(({ y, r }) => y + r)) + 58;
  const columns = carded.length <= 3 ? carded.length : 4;
  const wide = Math.min(190, WIDTH / columns - GAP);
  const drawn = carded.map((lane, i) => {
    const x = WIDTH / 2 + ((i % columns) - (columns - 1) / 2) * (wide + GAP);
    return card(lane, laneName(run, lane), statuses.role(lane), x, top + Math.floor(i / columns) * (TALL + GAP), wide);
  });
  const bottom = top + Math.ceil(carded.length / Math.max(1, columns)) * (TALL + GAP);
  if (others.length <= SQUARES) drawn.push(...others.map((lane, i) => square(lane, laneName(run, lane), 6 + SIDE / 2, 22 + i * (SIDE + 8))));
  const element = draw("g", { class: columns <= 3 ? "few" : "" }, ...drawn.map((one) => one.element));
  if (others.length > SQUARES) element.append(...crowd(`${others.length}${carded.length > 0 ? " more" : ""} clients`));
  return {
    element,
    places: new Map(drawn.map(({ lane, place }) => [lane, place])),
    height: Math.max(bottom, 22 + Math.min(others.length, SQUARES) * (SIDE + 8)),
    render: (view) => drawn.forEach((one) => one.render(view)),
  };
}

function crowd(name: string): SVGElement[] {
  const { x, y, r } = CLIENTS;
  return [
    draw("rect", { class: "clients", x: x - r, y: y - r, width: 2 * r, height: 2 * r, rx: 3 }),
    draw("text", { x, y: y - r - 7, "text-anchor": "middle" }, name),
  ];
}

function group(lane: number, ...children: SVGElement[]): SVGGElement {
  return draw("g", { class: "client", role: "button", tabindex: 0, "data-node": lane, "aria-haspopup": "menu" }, ...children);
}

function lifeIn({ run, time }: View, lane: number): "" | "paused" | "crashed" {
  const is = lifeAt(run.lives, lane, time)?.is ?? "up";
  return is === "up" ? "" : is === "down" ? "crashed" : is;
}

function square(lane: number, name: string, x: number, y: number) {
  const life = draw("text", { x: x + SIDE / 2 + 5, y: y + 4 });
  const box = draw("rect", { class: "box", x: x - SIDE / 2, y: y - SIDE / 2, width: SIDE, height: SIDE, rx: 5 });
  const element = group(lane, box, draw("text", { class: "short", x, y: y + 4 }, name), life);
  const render = (view: View) => {
    const is = lifeIn(view, lane);
    life.textContent = is || label(siteName(view.run, lane), 14);
    element.setAttribute("class", `client ${is}`);
    element.setAttribute("aria-label", `${name}, client${is && `, ${is}`}`);
  };
  return { lane, place: { x, y, r: SIDE / 2 }, element, render };
}

/** What a card says below its name. */
interface Content {
  lines: [string, string];
  classes: string;
  /** The part of its time that a lock has left. */
  left?: number;
}

function card(lane: number, name: string, role: string, middle: number, y: number, wide: number) {
  const x = middle - wide / 2;
  const box = draw("rect", { class: "box", x, y, width: wide, height: TALL, rx: 7 });
  const title = draw("text", { class: "title", x: x + 9, y: y + 20 }, `${name} ${label(role, 12)}`);
  const life = draw("text", { class: "life", x: x + wide - 4, y: y - 4 });
  const lines = [40, 58].map((down, i) => draw("text", { class: i === 0 ? "first" : "second", x: x + 9, y: y + down, lengthAdjust: "spacingAndGlyphs" }));
  const bar = draw("rect", { class: "left", x: x + 9, y: y + TALL - 10, height: 4, rx: 2 });
  const element = group(lane, box, title, life, ...lines, bar);
  const render = (view: View) => {
    const is = (life.textContent = lifeIn(view, lane));
    const { lines: texts, classes, left = 0 } = role === DATABASE ? database(view, lane) : worker(view, lane, is === "crashed");
    lines.forEach((line, i) => fit(line, label(texts[i]!, 28), wide - 18));
    bar.setAttribute("width", (left * (wide - 18)).toFixed(1));
    element.setAttribute("class", `client card ${is} ${classes}`);
    element.setAttribute("aria-label", [name, role, is, ...texts].filter((part) => part !== "").join(", "));
  };
  return { lane, place: { x: middle, y, r: 0 }, element, render };
}

/** Sets a text, and squeezes it if it is wider than `most`. */
function fit(line: SVGTextElement, text: string, most: number): void {
  if (line.textContent === text) return;
  line.textContent = text;
  line.removeAttribute("textLength");
  if (line.getComputedTextLength() > most) line.setAttribute("textLength", String(most));
}

function worker({ holds, locks, statuses, time }: View, lane: number, isDown: boolean): Content {
  const status = statuses.at(lane, time);
  const own = holds.find((hold) => hold.lane === lane);
  if (own === undefined) return { lines: isDown ? ["", ""] : [locks.length > 0 ? "no lock" : "", status?.words ?? ""], classes: "" };
  const first = `lock ${own.lock}, token ${own.token}`;
  const classes = holds.some((other) => other.lock === own.lock && other.lane !== lane) ? "holds shares" : "holds";
  const expires = status?.expires ?? null;
  if (expires === null) return { lines: [first, ""], classes };
  if (expires <= time) return { lines: [first, `expired ${span(time - expires)} ago`], classes: `${classes} expired` };
  const left = (expires - time) / (expires - statuses.grantedAt(lane, time));
  return { lines: [first, `${span(expires - time)} left`], classes, left };
}

function database({ statuses, time }: View, lane: number): Content {
  const past = (statuses.writes.get(lane) ?? []).filter(({ at }) => at <= time);
  const made = past.filter(({ isMade }) => isMade).length;
  const last = past.at(-1);
  const lines: Content["lines"] = [last === undefined ? "no writes under a lock" : `${count(made)} accepted, ${count(past.length - made)} refused`, ""];
  if (last !== undefined) lines[1] = `${last.isMade ? "✓ accepted" : "✗ refused"} token ${last.token}`;
  return { lines, classes: last?.isMade === false ? "refuses" : "" };
}
