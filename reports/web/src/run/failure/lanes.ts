// The drawing in one row of the story: lifelines and signs.
// Each row has its own drawing, with positions in percent. So it stretches with its caption, and paper can break between rows.

import { make } from "../../page/dom";
import { cross, draw } from "../../page/svg";
import type { Failure, StoryStep } from "./format";

type Roles = Pick<StoryStep, "down" | "leaders">;

/** The height of signs in their row. */
const LEVEL = "50%";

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

export function stepDrawing({ lanes: columns, steps }: Failure, index: number): HTMLElement {
  const step = steps[index]!;
  const actors = step.lane === null ? step.hit : [step.lane];
  const before = steps[index - 1] ?? rolesAtStart(step, actors);
  const after = step.sign === "crash" ? { ...step, down: [...step.down, ...actors] } : step;

  // `arrows.ts` fills the group of messages.
  return layers(draw("svg", {}, ...lifelines(columns, before, after), draw("g", { class: "messages" }), ...signs(columns, step, actors)));
}

/** The lifelines after the last step. */
export function closingDrawing(columns: number[], last: Roles = { down: [], leaders: [] }): HTMLElement {
  return layers(draw("svg", {}, ...lifelines(columns, last, last)));
}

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

/** The middle of a column, in percent. */
export function position(columns: number[], lane: number): number {
  return (100 * (columns.indexOf(lane) + 0.5)) / columns.length;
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

function signs(columns: number[], { sign }: StoryStep, actors: number[]): SVGElement[] {
  const isOfNetwork = actors.length === 0;
  if (isOfNetwork) return [draw("line", { class: `network ${sign}`, x1: "2%", x2: "98%", y1: LEVEL, y2: LEVEL })];

  const visible = actors.filter((lane) => columns.includes(lane));
  return visible.map((lane) => placed(position(columns, lane), draw("path", { class: `symbol ${sign}`, d: SIGNS[sign] })));
}

/** A path has no percentages, so an inner drawing moves its origin. */
function placed(percent: number, shape: SVGElement): SVGElement {
  return draw("svg", { x: `${percent}%`, y: LEVEL }, shape);
}
