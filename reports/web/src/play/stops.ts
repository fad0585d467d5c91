// The moments at which Continue stops, each with its caption.

import type { Choice, Scene } from "./engine";
import { roundedUp } from "./moment";

export interface Stop {
  at: number;
  text: string;
  /** Whether a lesson has this text. Otherwise it describes an event of the run. */
  isOfLesson: boolean;
  /** The kind of message that the text is about. */
  message: string | null;
}

/** The texts of a lesson describe only its own run. From the first change on, the events of the run take their place. */
export function stopsOf(choice: Choice, { captions, sentences }: Scene): Stop[] {
  const changed = firstChange(choice);
  const stops: Stop[] = [];

  for (const { at, text, message } of captions) {
    if (at !== null && at < changed) stops.push({ at, text, isOfLesson: true, message });
  }

  for (const { at: exactly, words } of sentences) {
    const at = roundedUp(exactly);
    const last = stops.at(-1);
    if (at < changed) continue;

    if (last?.at === at) last.text += `; ${words}`;
    else stops.push({ at, text: words, isOfLesson: false, message: null });
  }

  return stops;
}

/** From when on the run can differ from that of the lesson. */
function firstChange({ lesson, next, seed, bugs, without, acts }: Choice): number {
  if (lesson === null || next || seed !== null || bugs.length > 0 || without.length > 0) return 0;

  return Math.min(...acts.map((act) => act.at));
}

/** How many of the stops are over at this time. */
export function passed(stops: Stop[], time: number): number {
  const next = stops.findIndex((stop) => stop.at > time);
  return next < 0 ? stops.length : next;
}
