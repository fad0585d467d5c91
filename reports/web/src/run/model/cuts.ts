// The directions in which network partitions let no message pass.

import type { Run } from "./run";

/** From one lane to another: `0>3`. */
export type Way = `${number}>${number}`;

/** A node can be on both sides. */
export function cutWays({ page, end }: Run, time: number): Set<Way> {
  const cut = new Set<Way>();
  for (const { kind, sides = [], from, until } of page.faults) {
    if (from > time || (until ?? end) <= time) continue;
    const isOneWay = kind === "one-way-cut";
    sides.forEach((side, i) => {
      for (const a of side) {
        for (const b of sides.slice(i + 1).flat()) {
          if (a === b || (!isOneWay && sides.some((one) => one.includes(a) && one.includes(b)))) continue;
          cut.add(`${a}>${b}`);
          if (!isOneWay) cut.add(`${b}>${a}`);
        }
      }
    });
  }
  return cut;
}
