// The line of a row on the axis by steps, with the same signs as on the axis by time.

import { cross, draw } from "../../page/svg";
import { Cause } from "../format";
import type { Life } from "../model/lives";
import type { Run } from "../model/run";
import { arrives } from "../model/steps";
import type { Layout } from "./layout";

export function lifeline({ lives, steps, page }: Run, places: number[], layout: Layout, lane: number, y: number): SVGElement[] {
  const all = lives.ofLane[lane]!;
  if (all.length === 0) return [draw("line", { class: "life", x1: 0, x2: "100%", y1: y, y2: y })];
  const isOwn = (place: number) => steps.lane[place] === lane;
  const faultOf = (place: number) => (steps.lane[place]! < 0 ? page.faults[steps.what[place]!] : undefined);
  const isHit = (place: number) => faultOf(place)?.hit.includes(lane) === true;
  const isStop = (place: number) => ["crash", "pause"].includes(faultOf(place)?.kind ?? "");
  // Only these steps stand in the order of time, as seen from this lane.
  const ordered = places.filter((place) => isOwn(place) || !(arrives(steps.cause[place]!) || steps.cause[place] === Cause.Synced));
  const startOf = ({ from, is }: Life, i: number): number => {
    if (i === 0 || from < steps.at[places[0]!]!) return 0;
    // A crash can have the same time as the step that triggers it, or as another fault.
    const isReason = is === all[i - 1]!.is ? isOwn : isHit;
    const reasons = ordered.filter((place) => steps.at[place] === from && isReason(place));
    const exact = reasons.find(isStop) ?? reasons.at(-1);
    if (exact !== undefined) return layout.x.get(exact)!;
    // The step of the change is not drawn, so the change stands between its neighbours.
    const next = ordered.findIndex((place) => steps.at[place]! >= from);
    return next < 0 ? Infinity : ((layout.x.get(ordered[next - 1] ?? -1) ?? 0) + layout.x.get(ordered[next]!)!) / 2;
  };
  const starts = all.map(startOf);
  return all.flatMap((life, i): SVGElement[] => {
    const [left, right] = [starts[i]!, starts[i + 1] ?? Infinity];

    // A crash of no length has a cross too.
    if (life.is === "down") return left === 0 || left === Infinity || all[i - 1]?.is === "down" ? [] : [draw("path", { class: "crash", d: cross(left, y, 6) })];
    if (right <= left) return [];

    const line = draw("line", { class: `life ${life.role} ${life.is}`, x1: left, x2: right === Infinity ? "100%" : right, y1: y, y2: y });
    line.style.setProperty("--epoch", `var(--hue-${life.epoch % 5})`);
    return [line];
  });
}
