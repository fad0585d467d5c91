// The arrows of a counterexample. Each slopes from the row that sends its message to the row that receives it.
// Each row draws its own piece of an arrow, in percent, so rows can stretch and paper can break between them.

import { make } from "../../page/dom";
import { cross, draw, textWidth } from "../../page/svg";
import { label } from "../../page/words";
import type { Arrow } from "./format";

/** A point of the diagram: `x` in percent of its width, and `y` in half rows from its top. */
interface Point {
  x: number;
  y: number;
}

/** An arrow with its geometry. Only one of the arrows of a broadcast has a name. */
export interface Course {
  arrow: Arrow;
  start: Point;
  end: Point;
  name: (Point & { short: string; long: string }) | null;
}

const NAME_SIZE = 12;
/** A message that does not arrive ends this part of a column before its receiver. */
const SHORT = 0.3;
/** The places on an arrow that its name may take, the best first, and the distance that it wants from other names. */
const NAME_PLACES = [0.5, 0.35, 0.65, 0.25, 0.75];
const ROOM = { x: 22, y: 0.9 };

/** The ends of arrows that point to the right. */
const HEAD = "M-4 0l-9 -4v8Z";
const HEADS: Record<Arrow["fate"], string> = {
  arrives: HEAD,
  lost: cross(0, 0, 4),
  late: HEAD,
  twice: `${HEAD}M-12 0l-9 -4v8Z`,
  changed: HEAD,
};
const NOTES: Record<Arrow["fate"], string> = { arrives: "", lost: "", late: " (late)", twice: " (twice)", changed: " (forged)" };

/** The middle of a column, in percent. */
export function position(columns: number[], lane: number): number {
  return (100 * (columns.indexOf(lane) + 0.5)) / columns.length;
}

/** Lays out the arrows, and finds a place for the name of each message. */
export function courses(columns: number[], arrows: Arrow[]): Course[] {
  const all = arrows.map((arrow) => course(columns, arrow));

  // Name the arrow that matters most: one that a row receives, then a disturbed one, then the widest.
  const weight = ({ arrow, start, end }: Course) => (arrow.end % 2) * 400 + (arrow.fate === "arrives" ? 0 : 200) + Math.abs(end.x - start.x);
  const named: Course[] = [];
  for (const one of [...all].sort((a, b) => weight(b) - weight(a))) {
    const { sent, kind, content, fate } = one.arrow;
    const isSame = ({ arrow }: Course) => arrow.sent === sent && arrow.kind === kind && arrow.content === content;
    if (named.some((other) => isSame(other) && (NOTES[fate] === "" || other.arrow.fate === fate))) continue;

    const short = label(kind) + NOTES[fate];
    const long = content === "" ? short : `${label(kind)}: ${label(content)}${NOTES[fate]}`;
    one.name = { ...freePlace(one, named), short, long };
    named.push(one);
  }
  return all;
}

function course(columns: number[], arrow: Arrow): Course {
  const start = { x: position(columns, arrow.from), y: arrow.start };
  const end = { x: position(columns, arrow.to), y: arrow.end };

  // A message that is still on its way at the violation has no end to show, so it gets only a stub.
  if (arrow.received === null) {
    end.x -= (Math.sign(end.x - start.x) * SHORT * 100) / columns.length;
    end.y = arrow.fate === "lost" ? end.y - 0.2 : start.y + 0.7;
  }
  return { arrow, start, end, name: null };
}

/** The first place on an arrow that is far enough from the names of others, or else the farthest one. */
function freePlace({ start, end }: Course, named: Course[]): Point {
  const room = ({ x, y }: Point) => Math.min(1, ...named.map(({ name }) => Math.max(Math.abs(name!.x - x) / ROOM.x, Math.abs(name!.y - y) / ROOM.y)));
  const places = NAME_PLACES.map((part) => ({ x: start.x + (end.x - start.x) * part, y: start.y + (end.y - start.y) * part }));
  return places.reduce((best, place) => (room(place) > room(best) ? place : best));
}

/** The pieces of the arrows that cross the row with this index, and the names that stand in it. */
export function pieces(all: Course[], index: number): { lines: SVGElement[]; names: HTMLElement[] } {
  const top = 2 * index;
  const percent = (y: number) => `${50 * (y - top)}%`;
  const lines = [];
  const names = [];

  for (const { arrow, start, end, name } of all) {
    const from = Math.max(start.y, top);
    const to = Math.min(end.y, top + 2);
    if (from >= to) continue;

    const xAt = (y: number) => `${start.x + ((end.x - start.x) * (y - start.y)) / (end.y - start.y)}%`;
    const slope = { "data-across": String(end.x - start.x), "data-down": String(50 * (end.y - start.y)) };
    const isMinor = arrow.end % 2 === 0 && arrow.fate === "arrives";

    const piece = draw("g", { class: `message ${arrow.fate}${isMinor ? " minor" : ""}` });
    piece.append(draw("line", { class: "way", x1: xAt(from), y1: percent(from), x2: xAt(to), y2: percent(to) }));
    if (to === end.y) {
      // A path has no percentages, so an inner drawing moves its origin.
      piece.append(draw("svg", { x: xAt(to), y: percent(to) }, draw("path", { class: "end", d: HEADS[arrow.fate], ...slope })));
    }
    lines.push(piece);

    if (name !== null && name.y > top && name.y <= top + 2) {
      const attributes = { class: arrow.fate === "arrives" ? "kind" : "kind disturbed", "data-short": name.short, "data-long": name.long, ...slope };
      const element = make("bdi", attributes, name.short);
      element.style.left = `${name.x}%`;
      element.style.top = percent(name.y);
      names.push(element);
    }
  }
  return { lines, names };
}

/** Turns the heads and names in a row along their arrows. Only the browser knows the size of the row, and so the slope. */
export function orient(row: HTMLElement): void {
  for (const element of row.querySelectorAll<HTMLElement>("[data-across]")) {
    const { across, down, short, long } = element.dataset;
    const dx = (Number(across) * row.clientWidth) / 100;
    const dy = (Number(down) * row.clientHeight) / 100;
    if (short === undefined || long === undefined) {
      element.style.rotate = `${Math.atan2(dy, dx)}rad`;
      continue;
    }

    // A name is never upside down, and says what its message contains only if the arrow is long enough.
    element.style.rotate = `${Math.atan(dy / dx)}rad`;
    element.textContent = textWidth(long, NAME_SIZE) < Math.hypot(dx, dy) - 16 ? long : short;
  }
}
