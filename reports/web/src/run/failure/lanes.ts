// The drawing in one row of the story: lifelines, signs and arrows.
// Each row has its own drawing, with positions in percent. So it stretches with its caption, and paper can break between rows.

import { make } from "../../page/dom";
import { cross, draw, textWidth } from "../../page/svg";
import { label } from "../../page/words";
import type { Arrow, StoryStep } from "./format";

type Roles = Pick<StoryStep, "down" | "leaders">;

/** The height of signs and arrows in their row. The name of an arrow needs the room above it. */
const LEVEL = "66%";
const NAME_SIZE = 12;

const RING = "M-5 0a5 5 0 1 0 10 0a5 5 0 1 0 -10 0";
const BOLT = "M2 -8L-5 1.5H-0.5L-2 8L5 -1.5H0.5Z";
const SIGNS: Record<StoryStep["sign"], string> = {
  step: "M-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0",
  crash: cross(0, 0, 5.5),
  restart: RING,
  pause: "M-4 -6v12M4 -6v12",
  fault: BOLT,
  heal: BOLT,
  candidate: "M0 -6L6 0L0 6L-6 0Z",
  leader: "M0 -9L2.4 -3.2L8.6 -2.8L3.8 1.2L5.3 7.3L0 4L-5.3 7.3L-3.8 1.2L-8.6 -2.8L-2.4 -3.2Z",
};

/** The ends of arrows that point to the right. */
const HEAD = "M-3 0l-9 -4v8Z";
const HEADS: Record<Arrow["fate"], string> = {
  arrives: HEAD,
  lost: cross(-11, 0, 4),
  late: HEAD,
  twice: `${HEAD}M-11 0l-9 -4v8Z`,
  changed: HEAD,
};

export function stepDrawing(columns: number[], step: StoryStep, previous: Roles | undefined): HTMLElement {
  const actors = step.lane === null ? step.hit : [step.lane];
  const before = previous ?? rolesAtStart(step, actors);
  const after = step.sign === "crash" ? { ...step, down: [...step.down, ...actors] } : step;

  const lines = lifelines(columns, before, after);
  const drawn = step.arrows.filter(({ from, to }) => columns.includes(from) || columns.includes(to));

  // Shorter arrows lie on longer ones, so that each keeps its own line style.
  const length = ({ from, to }: Arrow) => Math.abs(position(columns, to) - position(columns, from));
  const arrows = drawn.sort((a, b) => length(b) - length(a)).map((one) => arrow(columns, one));

  return layers(draw("svg", {}, ...lines), arrowName(columns, drawn), draw("svg", {}, ...arrows, ...signs(columns, step, actors)));
}

/** The lifelines after the last step. */
export function closingDrawing(columns: number[], last: Roles = { down: [], leaders: [] }): HTMLElement {
  return layers(draw("svg", {}, ...lifelines(columns, last, last)));
}

/** Later layers cover earlier ones: the name of an arrow hides lifelines, but no signs. */
function layers(...parts: (Element | null)[]): HTMLElement {
  return make("span", { class: "lanes", "aria-hidden": "true" }, ...parts);
}

/** The first row has no row before it, so its lines start as they end, except where its sign changes them. */
function rolesAtStart({ sign, down, leaders }: StoryStep, actors: number[]): Roles {
  const others = (lanes: number[]) => lanes.filter((lane) => !actors.includes(lane));

  return {
    down: sign === "crash" ? others(down) : down,
    leaders: sign === "leader" ? others(leaders) : leaders,
  };
}

/** The middle of a column, in percent. A lane without a column is at the right edge. */
function position(columns: number[], lane: number): number {
  const column = columns.indexOf(lane);
  return column < 0 ? 100 : (100 * (column + 0.5)) / columns.length;
}

function lifelines(columns: number[], before: Roles, after: Roles): SVGElement[] {
  return columns.flatMap((lane) => {
    const x = `${position(columns, lane)}%`;
    const line = ({ down, leaders }: Roles, y1: string, y2: string) => {
      const role = down.includes(lane) ? "down" : leaders.includes(lane) ? "leads" : "up";
      return draw("line", { class: `life ${role}`, x1: x, x2: x, y1, y2 });
    };

    return [line(before, "0", LEVEL), line(after, LEVEL, "100%")];
  });
}

function signs(columns: number[], { sign, arrows }: StoryStep, actors: number[]): SVGElement[] {
  const isOfNetwork = actors.length === 0 && arrows.length === 0;
  if (isOfNetwork) return [draw("line", { class: `network ${sign}`, x1: "2%", x2: "98%", y1: LEVEL, y2: LEVEL })];

  const visible = actors.filter((lane) => columns.includes(lane));
  return visible.map((lane) => placed(position(columns, lane), draw("path", { class: `symbol ${sign}`, d: SIGNS[sign] })));
}

function arrow(columns: number[], { from, to, fate }: Arrow): SVGElement {
  const start = position(columns, from);
  const end = position(columns, to);

  const loop = () => placed(start, draw("path", { class: "way", d: "M0 7h19a3.5 3.5 0 0 0 0 -7H6" }));
  const way = from === to ? loop() : draw("line", { class: "way", x1: `${start}%`, x2: `${end}%`, y1: LEVEL, y2: LEVEL });
  const head = draw("path", { class: "end", d: HEADS[fate], transform: `scale(${end > start ? 1 : -1} 1)` });

  return draw("g", { class: `message ${fate}` }, way, placed(end, head));
}

/** A path has no percentages, so an inner drawing moves its origin. */
function placed(percent: number, shape: SVGElement): SVGElement {
  return draw("svg", { x: `${percent}%`, y: LEVEL }, shape);
}

/** The kind of the arrows and what disturbed them, above the first. */
function arrowName(columns: number[], arrows: Arrow[]): HTMLElement | null {
  const [first] = arrows;
  if (first === undefined) return null;

  const fates = new Set(arrows.map(({ fate }) => fate).filter((fate) => fate !== "arrives"));
  const notes = [...fates].map((fate) => {
    const { length } = arrows.filter((one) => one.fate === fate);
    return length === arrows.length ? fate : `${length} ${fate}`;
  });
  const text = label(first.kind) + (notes.length === 0 ? "" : ` (${notes.join(", ")})`);

  // A long name on a short arrow must stay inside the drawing.
  const middle = (position(columns, first.from) + position(columns, first.to)) / 2;
  const half = textWidth(text, NAME_SIZE) / 2 + 2;
  const name = make("bdi", { class: notes.length === 0 ? "kind" : "kind disturbed" }, text);
  name.style.left = `clamp(min(${half}px, 50%), ${middle}%, 100% - ${half}px)`;
  name.style.top = LEVEL;

  return name;
}
