// A scene has only some of the steps of a long run. These functions say which ones to ask for.

import type { Scene } from "./engine";

/** How much of the past a moment needs for its messages and timers, in nanoseconds. */
const PAST = 1e9;

/** Whether a scene has all steps of its run. */
export function isWhole({ shown }: Scene): boolean {
  return shown.from === 0 && shown.until === null;
}

/** The time from which to ask for the steps around a moment. Where steps are dense, less of the past fits. */
export function startFor({ shown }: Scene, time: number): number {
  const length = shown.until === null ? Infinity : shown.until - shown.from;
  return Math.floor(Math.max(0, time - Math.min(PAST, length / 4)));
}

/** Whether a moment is outside the steps of a scene, or so close to their end that it is time to ask for more. */
export function needsOtherSteps({ shown }: Scene, time: number): boolean {
  return time < shown.from || (shown.until !== null && time > shown.until - (shown.until - shown.from) / 4);
}
