// What is true at a moment of a run: pending timers, and the latest state of each node.

import type { Run } from "../run/model/run";
import { upperBound } from "../run/model/search";
import type { Timer } from "./format";

/** A pair of nodes, with the lower place first: `0-3`. */
export type Link = string;

export function link(a: number, b: number): Link {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

/** The first moment that the page can show at which an event is over. The times of steps are rounded to microseconds. */
export function roundedUp(time: number): number {
  return Math.ceil(time / 1000) * 1000;
}

/** Timers that are looked at. A node has few at a time. */
const RECENT = 40;

/** The longest timer that runs at this moment: for a follower, that of its next election. */
export function timerAt(timers: Timer[], time: number): Timer | null {
  let best: Timer | null = null;
  const last = firstAfter(timers, time) - 1;
  for (let i = last; i >= Math.max(0, last - RECENT); i--) {
    const timer = timers[i]!;
    if (timer.end > time && (best === null || timer.until - timer.from > best.until - best.from)) best = timer;
  }
  return best;
}

function firstAfter(timers: Timer[], time: number): number {
  let [from, until] = [0, timers.length];
  while (from < until) {
    const middle = (from + until) >>> 1;
    if (timers[middle]!.from <= time) from = middle + 1;
    else until = middle;
  }
  return from;
}

/** The places of the steps at which the state of each node changed. */
export function changesOf({ steps, nodes }: Run): Int32Array[] {
  return nodes.map((lane) => steps.ofLane[lane]!.filter((place) => steps.state[place]! > 0));
}

/** The latest state of a node; empty if there is none. */
export function stateAt(run: Run, changes: Int32Array, place: number): string {
  const last = changes[upperBound(changes, place) - 1];
  return last === undefined ? "" : run.texts.get(run.steps.state[last]!);
}

/** The number of the epoch in which a node is, as its state says it; 0 if it says none. */
export function epochIn(state: string): number {
  return Number(/\b(?:term |view |ballot |round |epoch |v)(\d+)/.exec(state)?.[1] ?? 0);
}

/** Which part of the votes that it needs a node has, as its state says it: `asks for votes (2 of 5)`. */
export function votesIn(state: string): number {
  const [, has, all] = /^[^,]*\((\d+) of (\d+)\)/.exec(state) ?? [];
  return all === undefined ? 0 : Math.min(1, Number(has) / (Math.floor(Number(all) / 2) + 1));
}
