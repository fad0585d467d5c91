// Looks up the disk of a node in the changes that the engine recorded.

import { type Disks, Effect } from "../format";
import type { Run } from "./run";
import { upperBound } from "./search";

/** The changes of one disk, in order. */
export type Disk = Omit<Disks, "lane">;

export function decodeDisks(packed: Disks, lanes: number): Disk[] {
  const disks = Array.from({ length: lanes }, (): Disk => ({ step: [], at: [], unsynced: [], records: [] }));

  packed.lane.forEach((lane, i) => {
    for (const column of ["step", "at", "unsynced", "records"] as const) disks[lane]?.[column].push(packed[column][i]!);
  });

  return disks;
}

export interface DiskState {
  records: number;
  /** The number of writes that are not on disk yet. */
  unsynced: number;
  /** The texts of the newest of them, oldest first, as far as the page has their steps. */
  newest: string[];
}

/** The most writes whose texts are looked up. */
const NEWEST = 4;

/** The disk after a step and at a time: a sync can end between two steps. Null if it is not known. */
export function diskAt(run: Run, lane: number, place: number, time: number): DiskState | null {
  const { first } = run.steps;
  const disk = run.disks[lane]!;
  const change = Math.min(upperBound(disk.step, first + place), upperBound(disk.at, time)) - 1;
  if (change < 0) return null;

  const unsynced = disk.unsynced[change]!;
  const newest = lastWrites(run, lane, disk.step[change]! - first, Math.min(unsynced, NEWEST));

  return { records: disk.records[change]!, unsynced, newest };
}

function lastWrites({ steps, texts }: Run, lane: number, until: number, wanted: number): string[] {
  const places = steps.ofLane[lane]!;
  const found: string[] = [];

  for (let i = upperBound(places, until) - 1; i >= 0 && found.length < wanted; i--) {
    const place = places[i]!;
    for (let effect = steps.effects[place + 1]! - 1; effect >= steps.effects[place]! && found.length < wanted; effect--) {
      if (steps.effect[effect] === Effect.Write) found.unshift(texts.get(steps.effectSays[effect]!) || "a record");
    }
  }

  return found;
}
