// Which node has which value of a key, and the clocks and siblings in values and messages.

import { lifeAt } from "./lives";
import type { Run } from "./run";

/** In place of a value: the node has none, or is down. */
export const NONE = -1;
export const DOWN = -2;
/** More nodes than this are shown as a map, and not one by one. */
const CROWD = 100;

export function isCrowd(run: Run): boolean {
  return run.nodes.length > CROWD;
}

/** Follows one key forward through time. */
export class Spread {
  private readonly values: Int32Array;
  /** The change with which each value first appeared. */
  private readonly born = new Map<number, number>();
  private next = 0;

  constructor(
    private readonly run: Run,
    private readonly key: number,
  ) {
    this.values = new Int32Array(run.nodes.length).fill(NONE);
  }

  /** `time` must not be earlier than in the last call. */
  at(time: number): Census {
    const { replicas } = this.run.page;
    for (; replicas !== undefined && (replicas.at[this.next] ?? Infinity) <= time; this.next++) {
      if (replicas.key[this.next] !== this.key) continue;
      const value = (this.values[replicas.lane[this.next]!] = replicas.value[this.next] ?? NONE);
      if (value !== NONE && !this.born.has(value)) this.born.set(value, this.next);
    }
    const values = this.values.map((value, lane) => (lifeAt(this.run.lives, lane, time)?.is === "down" ? DOWN : value));
    const birth = (value: number): number => this.born.get(value) ?? value;
    return { values, order: [...new Set(values)].sort((a, b) => birth(b) - birth(a)) };
  }
}

export interface Census {
  /** The value of each node. */
  values: Int32Array;
  /** The values that occur: first the one that appeared last, and `NONE` and `DOWN` at the end. */
  order: number[];
}

/** Splits `a [1,0] | b [0,1]`, or `a | b, seen [1,1]` with a clock for all of them. */
export function siblingsOf(value: string): { siblings: string[]; rest: string } {
  const [own, ...rest] = value.split(/, (?=seen )/);
  return { siblings: own!.split(" | "), rest: rest.join(", ") };
}

/** The longest clock that fits on an arrow. */
const LONGEST = 24;

/** The first vector clock of a message, such as `[1,2,0]`, and `…` if it has others. Other lists have blanks. */
export function clockIn(text: string): string {
  const [first, ...others] = new Set(text.match(/\[\d+(?:,\d+)+\]/g));
  if (first === undefined || first.length > LONGEST) return "";
  return others.length === 0 ? first : `${first} …`;
}
