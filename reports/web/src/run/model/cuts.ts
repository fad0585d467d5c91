// The directions in which network partitions let no message pass.

import type { Run } from "./run";

/** From one lane to another: `0>3`. */
export type Way = `${number}>${number}`;

/** A cut is described as `cut n1 n2 | n3` or, in one direction, as `cut n1 > n2 n3`. A node can be on both sides. */
export function cutWays({ page, end }: Run, time: number): Set<Way> {
  const cut = new Set<Way>();
  const lanes = new Map(page.lanes.map(({ name }, lane) => [name, lane]));
  for (const { words, from, until } of page.faults) {
    if (!words.startsWith("cut ") || from > time || (until ?? end) <= time) continue;
    const isOneWay = words.includes(" > ");
    const sides = words.slice(4).split(isOneWay ? " > " : " | ").map((side) => side.split(" ").flatMap((name) => lanes.get(name) ?? []));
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
