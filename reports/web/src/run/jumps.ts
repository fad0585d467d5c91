// Jumps to violations, faults and leaders.

import type { Cursor } from "./cursor";
import type { Mark } from "./model/moments";
import { firstCause } from "./model/past";
import { lowerBound, upperBound } from "./model/search";

/** How many steps a jump shows before and after its target. */
const BEFORE = 110;
const AFTER = 40;

/** Moves to a time and its step, if the page has it, and zooms to the steps around it. */
export function visit(cursor: Cursor, at: number, place: number): void {
  const { steps, end } = cursor.run;
  const near = place >= 0 ? place : lowerBound(steps.at, at);
  const from = steps.at[Math.max(0, near - BEFORE)] ?? 0;
  const until = steps.at[Math.min(steps.length - 1, near + AFTER)] ?? end;
  const least = (until - from) * 0.1;
  cursor.show(Math.min(from, at - least), Math.max(until, at + least));
  cursor.pinOrGoTo({ at, place });
  bringUp();
}

/** Scrolls to the diagram, unless it is visible. */
function bringUp(): void {
  const drawing = document.getElementById("diagram") ?? document.getElementById("spread");
  if (drawing === null) return;

  unfold(drawing);
  const { top, bottom } = drawing.getBoundingClientRect();
  if (bottom > innerHeight || top < 0) drawing.scrollIntoView();
}

export function toSearch(): void {
  const search = document.getElementById("search");
  if (search === null) return;

  unfold(search);
  search.focus();
}

/** The page of a failure has the whole run in a fold. */
function unfold(part: HTMLElement): void {
  part.closest("details")?.setAttribute("open", "");
}

export function toViolation(cursor: Cursor): boolean {
  const violation = cursor.run.violation;
  if (violation === null) return false;
  visit(cursor, violation.at, violation.place);
  return true;
}

/** Zooms to the time from the first cause of the pinned step to the step itself, and highlights its causal past. */
export function toPast(cursor: Cursor): void {
  const { steps } = cursor.run;
  const place = cursor.view.pinned < 0 ? cursor.view.place : cursor.view.pinned;
  if (place < 0) return;
  cursor.pin(place);
  cursor.set({ past: true });
  const [from, until] = [steps.at[firstCause(steps, place)]!, steps.at[place]!];
  const margin = (until - from) * 0.08;
  cursor.show(from - margin, until + margin);
  bringUp();
}

/** Moves to the next or previous moment that explains the run. */
export function toMoment(cursor: Cursor, moments: Mark[], direction: 1 | -1): void {
  const { time } = cursor.view;
  const found = direction > 0 ? moments.find(({ at }) => at > time) : [...moments].reverse().find(({ at }) => at < time);
  if (found !== undefined) visit(cursor, found.at, found.place);
}

/** Moves to the next or previous fault. */
export function toFault(cursor: Cursor, direction: 1 | -1): void {
  const times = cursor.run.page.faults.map((fault) => fault.from).sort((a, b) => a - b);
  next(cursor, times, direction);
}

/** Moves to the next or previous start of a leadership. */
export function toLeader(cursor: Cursor, direction: 1 | -1): void {
  next(cursor, cursor.run.lives.leaders.map((reign) => reign.at), direction);
}

function next(cursor: Cursor, times: number[], direction: 1 | -1): void {
  const now = cursor.view.time;
  const found = direction > 0 ? times[upperBound(times, now)] : times[lowerBound(times, now) - 1];
  if (found !== undefined) cursor.goTo(found);
}

/** Moves to the next or previous step of the same lane. */
export function alongLane(cursor: Cursor, direction: 1 | -1): void {
  const { steps } = cursor.run;
  const { place } = cursor.view;
  const lane = steps.lane[place] ?? -1;
  const own = steps.ofLane[lane];
  if (own === undefined) return cursor.step(place + direction);
  const to = own[lowerBound(own, place) + direction];
  if (to !== undefined) cursor.step(to);
}
