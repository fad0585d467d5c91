// The messages of the moment at which the run stands still, as arrows with their names.

import { arrowHead, cross, draw } from "../page/svg";
import { label } from "../page/words";
import { kindName } from "../run/describe";
import { Cause, Effect } from "../run/format";
import type { Run } from "../run/model/run";
import { lowerBound, upperBound } from "../run/model/search";
import type { Place } from "./places";
import type { View } from "./view";

/** More arrows than these would hide the cluster. */
const MOST = 12;
/** The times of steps are rounded to this, in nanoseconds. */
const INSTANT = 1000;

export function arrows(view: View, ends: (lane: number) => Place): SVGElement[] {
  const { messages, steps } = view.run;
  const sender = (message: number) => steps.lane[messages.sender[message]!]!;
  const kind = (message: number) => kindName(view.run, messages.kind[message]!);

  // A link has room for one name.
  const wanted = view.still?.message ?? null;
  const byLink = new Map<string, number>();
  for (const message of inQuestion(view)) {
    const link = `${sender(message)}>${messages.to[message]}`;
    const isShown = sender(message) !== messages.to[message] && (wanted === null || kind(message) === wanted);
    if (isShown && !byLink.has(link)) byLink.set(link, message);
  }

  const shown = byLink.size <= MOST ? [...byLink.values()] : [];
  return shown.map((message) => {
    // Letters show that a Byzantine node sends different contents to different nodes.
    const alike = shown.filter((other) => view.isLiar(sender(message)) && sender(other) === sender(message) && kind(other) === kind(message));
    const contents = [...new Set(alike.map((other) => messages.text[other]))];
    const letter = contents.length > 1 ? ` ${String.fromCharCode(65 + contents.indexOf(messages.text[message]))}` : "";

    const isLost = messages.why[message] !== "";
    return arrow(ends(sender(message)), ends(messages.to[message]!), `${label(kind(message), 30)}${letter}${isLost ? ": lost" : ""}`, isLost);
  });
}

/** The messages that the steps of this moment have received and sent. */
function inQuestion({ run, place, time }: View): number[] {
  const { messages, steps } = run;
  const found: number[] = [];

  for (let step = lowerBound(steps.at, time - INSTANT); step <= place; step++) {
    if (messages.cause[step]! >= 0) found.push(messages.cause[step]!);

    for (const sender of [step, ...syncAfter(run, step)]) {
      for (let i = messages.ofStep[sender]!; i < messages.ofStep[sender + 1]!; i++) found.push(i);
    }
  }

  return found;
}

/** Messages wait until the disk has the writes of their step. The step that ends this sync sends them. */
function syncAfter({ steps }: Run, step: number): number[] {
  const effects = steps.effect.subarray(steps.effects[step], steps.effects[step + 1]);
  if (!effects.includes(Effect.Sync)) return [];

  const own = steps.ofLane[steps.lane[step]!]!;
  const later = own.subarray(upperBound(own, step));

  // A sync for which no message waits has no such step.
  const end = later.find((place) => steps.cause[place] === Cause.Synced);
  return end !== undefined && steps.by[end] === step ? [end] : [];
}

function arrow(from: Place, to: Place, name: string, isLost: boolean): SVGElement {
  const length = Math.max(1, Math.hypot(to.x - from.x, to.y - from.y));
  const [ux, uy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  // A little to the right of the link, so that a message and its answer pass each other.
  const point = (way: number, aside = 5) => ({ x: from.x + ux * way - uy * aside, y: from.y + uy * way + ux * aside });

  const start = point(from.r + 8);
  const end = point(length - to.r - (isLost ? 20 : 8));
  const middle = point(from.r + (length - from.r - to.r) * 0.6, 12);
  const anchor = Math.abs(uy) < 0.6 ? "middle" : uy < 0 ? "start" : "end";

  return draw(
    "g",
    { class: isLost ? "arrow missed" : "arrow" },
    draw("line", { x1: start.x, y1: start.y, x2: end.x, y2: end.y }),
    draw("path", { d: isLost ? cross(end.x, end.y, 5) : arrowHead(start, end, 0, 9) }),
    draw("text", { x: middle.x, y: middle.y + 4, "text-anchor": anchor }, name),
  );
}
