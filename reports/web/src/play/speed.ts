// How fast the page plays a run.

import type { Scene } from "./engine";

/** Virtual time for each unit of real time. */
export const SPEEDS = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100];

/** At this speed, the eye can follow the messages of a local network. */
const SLOWEST = 0.05;
/** In real time: the longest wait for a frequent timer, for the expiry of a lock, and for the whole run. In nanoseconds. */
const [TIMER, LOCK, RUN] = [2e9, 20e9, 240e9];
/** Timers do not make a run shorter than this: a short scenario is about single messages. */
const SHORT_RUN = 60e9;

/** The place among `SPEEDS` of the slowest speed at which none of these waits is too long. */
export function firstSpeed({ timers, statuses, run }: Scene): number {
  const lengths = Float64Array.from(timers, ({ from, until }) => until - from).sort();
  // A short timer that is not rare: a heartbeat, or the timeout of a probe.
  const beat = lengths[Math.floor(lengths.length / 10)] ?? 0;
  const { heal } = run.page.head;
  const least = Math.max(SLOWEST, Math.min(beat / TIMER, heal / SHORT_RUN), statuses.longestLock() / LOCK, heal / RUN);
  const place = SPEEDS.findIndex((speed) => speed >= least);
  return place < 0 ? SPEEDS.length - 1 : place;
}

/** The shortest and the longest time from one caption to the next, in milliseconds of real time. */
const [SHORTEST_GLIDE, LONGEST_GLIDE] = [1100, 2200];

/** How long Continue takes for this much virtual time, in milliseconds. `speed` is a place among `SPEEDS`. */
export function glideLength(way: number, speed: number): number {
  return Math.min(LONGEST_GLIDE, Math.max(SHORTEST_GLIDE, way / 1e6 / SPEEDS[speed]!));
}

/** The virtual time that Continue rushes through; 0 if the eye can follow it. */
export function skipped(way: number, speed: number): number {
  return way / 1e6 / SPEEDS[speed]! > 4 * LONGEST_GLIDE ? way : 0;
}
