// The arrows of a counterexample. Each slopes from the row that sends its message to the row that receives it.
// Each row draws its own piece of an arrow, in percent, so the pieces still meet when paper changes the rows' heights.

import { make } from "../../page/dom";
import { cross, draw, textWidth } from "../../page/svg";
import { label } from "../../page/words";
import type { Arrow } from "./format";
import { position } from "./lanes";

/** In pixels, from the top left corner of the first row. */
interface Point {
  x: number;
  y: number;
}

interface Line {
  arrow: Arrow;
  start: Point;
  end: Point;
}

/** The drawing of a row, and where it is. */
interface Row {
  element: HTMLElement;
  top: number;
  height: number;
}

const NAME_SIZE = 12;
/** A name says what its message contains only if it then has at most this many characters. */
const LONGEST_NAME = 24;
/** The places on an arrow that its name may take, the best first. */
const NAME_PLACES = [0.5, 0.38, 0.62, 0.27, 0.73];
/** A message that does not arrive ends this part of a column before its receiver. */
const SHORT = 0.3;

/** The ends of arrows that point to the right. */
const HEAD = "M-4 0l-9 -4v8Z";
const HEADS: Record<Arrow["fate"], string> = { arrives: HEAD, lost: cross(0, 0, 4), late: HEAD, twice: `${HEAD}M-12 0l-9 -4v8Z`, changed: HEAD };
const NOTES: Record<Arrow["fate"], string> = { arrives: "", lost: "", late: " (late)", twice: " (twice)", changed: " (forged)" };

/** Draws the arrows into the drawings of the rows, and again whenever their size changes. */
export function keepArrowsDrawn(drawings: HTMLElement[], columns: number[], arrows: Arrow[]): void {
  const sizes = new ResizeObserver(() => {
    const rows: Row[] = [];
    for (const element of drawings) {
      const before = rows.at(-1);
      rows.push({ element, top: before === undefined ? 0 : before.top + before.height, height: element.clientHeight });
      element.querySelectorAll(".message, .kind").forEach((old) => old.remove());
    }

    const width = drawings[0]!.clientWidth;
    const lines = arrows.map((arrow) => lineOf(arrow, columns, rows, width));
    for (const line of lines) drawLine(line, rows, width);
    drawNames(lines, rows, width);
  });
  drawings.forEach((drawing) => sizes.observe(drawing));
}

/** Whether a message arrives normally, in a step that has no row. */
function isMinor({ end, fate }: Arrow): boolean {
  return end % 2 === 0 && fate === "arrives";
}

function lineOf(arrow: Arrow, columns: number[], rows: Row[], width: number): Line {
  const point = (lane: number, halfRows: number): Point => {
    const index = Math.min(Math.floor(halfRows / 2), rows.length - 1);
    const { top, height } = rows[index]!;
    return { x: (position(columns, lane) * width) / 100, y: top + (halfRows / 2 - index) * height };
  };

  // No row shows its receiver until a minor message arrives, so it can end in its own row without changing any order.
  const isOnItsWay = arrow.received === null && arrow.fate !== "lost";
  const last = isMinor(arrow) || isOnItsWay ? arrow.start + 0.6 : arrow.end - (arrow.fate === "lost" ? 0.3 : 0);
  const start = point(arrow.from, arrow.start);
  const end = point(arrow.to, last);

  if (arrow.received === null) end.x -= (Math.sign(end.x - start.x) * SHORT * width) / columns.length;
  return { arrow, start, end };
}

function along({ start, end }: Line, part: number): Point {
  return { x: start.x + (end.x - start.x) * part, y: start.y + (end.y - start.y) * part };
}

function inPercent({ x, y }: Point, { top, height }: Row, width: number): [string, string] {
  return [`${(100 * x) / width}%`, `${(100 * (y - top)) / height}%`];
}

function drawLine(line: Line, rows: Row[], width: number): void {
  const { arrow, start, end } = line;
  for (const row of rows) {
    const from = Math.max(start.y, row.top);
    const to = Math.min(end.y, row.top + row.height);
    if (from >= to) continue;

    const [[x1, y1], [x2, y2]] = [from, to].map((y) => inPercent(along(line, (y - start.y) / (end.y - start.y)), row, width)) as [[string, string], [string, string]];
    const piece = draw("g", { class: `message ${arrow.fate}${isMinor(arrow) ? " minor" : ""}` }, draw("line", { class: "way", x1, y1, x2, y2 }));

    // A path has no percentages, so an inner drawing moves its origin.
    if (to === end.y) {
      const degrees = (Math.atan2(end.y - start.y, end.x - start.x) * 180) / Math.PI;
      piece.append(draw("svg", { x: x2, y: y2 }, draw("path", { class: "end", d: HEADS[arrow.fate], transform: `rotate(${degrees.toFixed(1)})` })));
    }
    row.element.querySelector(".messages")!.append(piece);
  }
}

/** Names each message once: at an arrow that a row receives, or else at a disturbed or at the widest one. */
function drawNames(lines: Line[], rows: Row[], width: number): void {
  const weight = ({ arrow, start, end }: Line) => (arrow.end % 2) * 2 + (arrow.fate === "arrives" ? 0 : 1) + Math.abs(end.x - start.x) / width;
  const named: Arrow[] = [];
  const taken: Point[] = [];

  for (const line of [...lines].sort((a, b) => weight(b) - weight(a))) {
    const { arrow, start, end } = line;
    const isSame = ({ sent, kind, content, fate }: Arrow) => sent === arrow.sent && kind === arrow.kind && content === arrow.content && (fate === arrow.fate || NOTES[arrow.fate] === "");
    if (named.some(isSame)) continue;

    // Two names on top of each other are both unreadable, and the caption of the row names the message anyway.
    const free = freeName(line, taken);
    if (free === undefined) continue;
    const { text, part, covered } = free;
    named.push(arrow);
    taken.push(...covered);

    const middle = along(line, part);
    const row = rows.find(({ top, height }) => middle.y <= top + height) ?? rows.at(-1)!;
    const name = make("bdi", { class: arrow.fate === "arrives" ? "kind" : "kind disturbed" }, text);
    [name.style.left, name.style.top] = inPercent(middle, row, width);
    name.style.rotate = `${Math.atan((end.y - start.y) / (end.x - start.x))}rad`;
    row.element.append(name);
  }
}

/** The longest name that fits an arrow, at the first place where it covers no other name. */
function freeName(line: Line, taken: Point[]): { text: string; part: number; covered: Point[] } | undefined {
  const { arrow, start, end } = line;
  const length = Math.hypot(end.x - start.x, end.y - start.y);
  const short = label(arrow.kind) + NOTES[arrow.fate];
  const long = `${label(arrow.kind)}: ${label(arrow.content)}${NOTES[arrow.fate]}`;
  const hasRoom = arrow.content !== "" && long.length <= LONGEST_NAME && textWidth(long, NAME_SIZE) < length - 16;

  const candidates = (hasRoom ? [long, short] : [short]).flatMap((text) =>
    NAME_PLACES.map((part) => {
      // Points along the name stand for the area that it covers.
      const letters = Math.ceil(textWidth(text, NAME_SIZE) / NAME_SIZE);
      const covered = Array.from({ length: letters + 1 }, (_, i) => along(line, part + ((i - letters / 2) * NAME_SIZE) / length));
      return { text, part, covered };
    }),
  );
  const isTaken = ({ x, y }: Point) => taken.some((other) => Math.hypot(other.x - x, other.y - y) < NAME_SIZE + 2);
  return candidates.find(({ covered }) => !covered.some(isTaken));
}
