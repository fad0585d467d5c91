// How measures, factors and seeds are written.

import type { Contender, Unit } from "./format";
import { count, span } from "../page/words";

const MINUS = "\u2212";

/** A value of a measure, with its unit. */
export function quantity(unit: Unit, value: number): string {
  if (unit === "time") return value < 0 ? MINUS + span(-value) : span(value);
  return unit === "ratio" ? plain(value / 1000) : count(value);
}

/** The label of an axis mark. Fractions of a count have no label. */
export function markName(unit: Unit): (value: number) => string {
  return (value) => (unit === "count" && Math.abs(value - Math.round(value)) > 1e-6 ? "" : quantity(unit, value));
}

/** A difference, with its sign. */
export function signed(unit: Unit, value: number): string {
  if (value === 0) return quantity(unit, 0);
  return (value < 0 ? MINUS : "+") + quantity(unit, Math.abs(value));
}

/** A number with three significant digits, or with one decimal place if it is larger. */
function plain(value: number): string {
  if (value === 0) return "0";
  const digits = value < 100 ? Number(value.toPrecision(3)) : Math.round(value * 10) / 10;
  const [whole, part] = String(digits).split(".");
  return part === undefined || /e/.test(part) ? short(digits) : `${count(Number(whole))}.${part}`;
}

function short(value: number): string {
  return Number.isInteger(value) ? count(value) : String(value);
}

/** A factor, given in thousandths: `5.25×`. */
export function factor(thousandths: number): string {
  const value = thousandths / 1000;
  if (value >= 100) return `${count(value)}×`;
  if (value >= 10) return `${value.toFixed(1)}×`;
  return `${value < 0.1 ? value.toFixed(3) : value.toFixed(2)}×`;
}

/** The seed at a place after the first. Seeds can be larger than the integers that JavaScript represents exactly. */
export function seedAt(first: string, place: number): string {
  return /^\d{1,20}$/.test(first) ? String(BigInt(first) + BigInt(place)) : `${first} + ${place}`;
}

/** The place of a seed after the first, or -1. */
export function placeOf(first: string, seed: string, seeds: number): number {
  if (!/^\d{1,20}$/.test(first) || !/^\d{1,20}$/.test(seed)) return -1;
  const place = BigInt(seed) - BigInt(first);
  return place >= 0n && place < BigInt(seeds) ? Number(place) : -1;
}

/** `0 to 99`, or a single seed. Seeds have no commas, because users copy them into `--seed`. */
export function seedRange(first: string, many: number): string {
  return many <= 1 ? first : `${first} to ${seedAt(first, many - 1)}`;
}

export function replayOf(contender: Contender, seed: string): string {
  return /[\s=]$/.test(contender.replay) ? contender.replay + seed : `${contender.replay} ${seed}`;
}

/** A share in whole percents: 0% only for none, 100% only for all. */
export function percent(some: number, all: number): string {
  if (all === 0 || some === 0) return "0%";
  const share = Math.round((some / all) * 100);
  if (some < all && share === 100) return "99%";
  return share === 0 ? "under 1%" : `${share}%`;
}
