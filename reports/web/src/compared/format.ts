// The data of a comparison: the JSON that `splitbrain compare --format json` prints. The page contains it, deflated and
// in base64 (`load.ts`).
//
// `reports::compared` and `reports::matrix` write it. Times are in nanoseconds of virtual time, factors and measures with
// the unit `ratio` in thousandths. A contender is a protocol, variant or scenario; references to it are its place.

import type { Table } from "../page/tables";

/** The data of either page. */
export type Data = Compared | Matrix;

/** Contenders on the same seeds, with the same faults, clients and random network behaviour. */
export interface Compared {
  schema: "splitbrain.compared/1";
  engine: string;
  /** The scenarios, in the order of the command line. */
  scenarios: { name: string; title: string }[];
  /** The command that repeats the comparison. */
  reproduce: string;
  /** The first seed, as text: it can be larger than the integers that JavaScript represents exactly. */
  first: string;
  /** The number of seeds. */
  count: number;
  overview: Overview;
  /** The set-up, formulas, and the costs of small runs. */
  details: Table[];
  contenders: Contender[];
  /** The differences of all other contenders from the first, measure by measure. */
  differences: Difference[];
  /** The values of the first `values.seeds` seeds. */
  values: Values;
  /** The expectations in `[expect.between]`. */
  expected: Expected[];
}

/** `results::compared::table` explains the fields. */
export interface Overview {
  title: string;
  verdict: Contender["verdict"];
  sentences: string[];
  tables: Results[];
  plots: Plot[];
  notes: string[];
  legend: string;
}

export interface Results {
  title: string;
  contenders: number[];
  heads: string[];
  rows: { group: string; label: string; measure: string; cells: Value[] }[];
}

export interface Value {
  text: string;
  spread: string;
  ratio: string;
  notes: string[];
  tone: "plain" | "good" | "bad";
  replay: string;
}

export interface Plot {
  key: string;
  x: [label: string, unit: Unit];
  y: [label: string, unit: Unit];
  curves: {
    name: string;
    points: [swept: string, x: number, y: [median: number, least: number, most: number]][];
    power: number | null;
    law: string | null;
    formula: [text: string, values: number[]] | null;
  }[];
}

export function runsOf({ held, broken, unknown }: Contender): number {
  return held + broken + unknown;
}

export interface Contender {
  /** Its name in this comparison: `raft`, `lease`, `pbft@nodes-7`. */
  name: string;
  scenario: string;
  protocol: string;
  /** Its variant of the scenario; null if there is only one. */
  variant: string | null;
  /** The keys that the variant changes, line by line: `raft.reads = "lease"`. */
  laid: string[];
  verdict: "holds" | "broken" | "unknown" | "not-judged";
  standing: { state: string; headline: string };
  /** The settings that the runs did not use as they are written. */
  warnings: string[];
  /** The number of seeds on which all promises held, one was broken, or one is undecided. */
  held: number;
  broken: number;
  unknown: number;
  /** Cluster sizes that were drawn. */
  nodes: number[];
  /** The time with faults, and the limit for the recovery after it. */
  duration: number;
  settle: number;
  clients: number;
  load: string;
  /** The command that replays a seed, without the seed at its end. */
  replay: string;
  properties: Property[];
  /** The failures by seed, promised or not; at most 100. */
  breaches: Breach[];
  /** The expectations for this contender alone. */
  expected: Expected[];
  fired: { kind: string; times: number; seeds: number }[];
  measures: Measured[];
  rhythm: Rhythm;
}

export interface Property {
  property: string;
  /** Whether the protocol promises it under the faults of this scenario. */
  promised: boolean;
  held: number;
  broken: number;
  /** The number of seeds on which it failed under faults for which it is not promised. */
  unpromised: number;
  unknown: number;
}

export interface Breach {
  /** In digits. */
  seed: string;
  property: string;
  why: string;
  promised: boolean;
  replay: string;
}

export interface Expected {
  /** `each`, `all`, `between`, `holds` or `breaks`. */
  scope: string;
  /** `messages-per-op: pbft > 4 x raft` */
  text: string;
  /** In words: `24.92 and 4.76`. */
  measured: string;
  /** Null if more seeds are needed. */
  met: boolean | null;
}

export type Unit = "count" | "time" | "ratio";

/** All samples of all seeds together. */
export interface Measured {
  name: string;
  unit: Unit;
  samples: number;
  total: number;
  min: number;
  max: number;
  /** The values at `QUANTILES`; empty for a measure with one value per run. */
  curve: number[];
  "never-ended"?: { count: number; min: number; max: number };
}

/** The percentiles in `curve`, in thousandths. */
export const QUANTILES: readonly number[] = [10, 50, 100, 200, 300, 400, 500, 600, 700, 800, 900, 950, 980, 990, 995, 998, 999, 1000];

/** Successes and faults over time, for all seeds together. Runs may end within the last interval (bin). */
export interface Rhythm {
  /** The length of an interval. */
  bin: number;
  /** When the last fault has healed. */
  heal: number;
  /** Successful operations in each interval, for all seeds together. */
  ok: number[];
  /** The number of runs that reached each interval. */
  ran: number[];
  /** The number of seeds with an active fault in each interval. */
  struck: number[];
}

export interface Difference {
  /** With the statistic of each seed: `latency.p50`. */
  measure: string;
  unit: Unit;
  /** What the measure is, in words. */
  about: string;
  /** Whether it is a main measure. */
  shown: boolean;
  /** The place of the contender that is compared with the first. */
  with: number;
  /** The number of seeds for which both have a value. */
  pairs: number;
  /** The medians over these seeds, of the first and of the other. */
  medians: [number, number];
  /** The difference, seed by seed: its median, and the ends of the 95 % interval. */
  more: [number, number, number];
  /** The same as a factor, in thousandths; null if the first has the value 0 on some seed. */
  times: [number, number, number] | null;
  /** The number of seeds on which the other has less, the same, and more. */
  less: number;
  equal: number;
  greater: number;
  /** The seed with the largest difference, as text. */
  widest: string;
  /** The same in a sentence. */
  words: string;
}

export interface Values {
  /** The number of seeds with values, from the first; less than `count` if there are very many. */
  seeds: number;
  measures: {
    measure: string;
    unit: Unit;
    /** By contender and seed; null if the seed has no value. */
    of: (number | null)[][];
  }[];
}

/** The survival matrix: every protocol against every class of faults, measured. */
export interface Matrix {
  schema: "splitbrain.matrix/1";
  engine: string;
  reproduce: string;
  first: string;
  /** The number of seeds for each cell. */
  count: number;
  /** Classes of faults, in the order in which they are shown. */
  faults: Fault[];
  rows: Row[];
}

/** A class of faults. */
export interface Fault {
  name: string;
  about: string;
}

export interface Row {
  protocol: string;
  /** What it is, in a sentence. */
  about: string;
  /** The number of nodes and clients, as text. */
  setting: string;
  /** One cell for each class of faults. */
  cells: Cell[];
}

export interface Cell {
  /**
   * `live`: safe on every seed, and clients were served. `blocked`: safe on every seed, but on most of them nobody was
   * served for more than half of the time of the faults, or on some nobody was again at the end. `unsafe`: something broke
   * that must always hold. `unknown`: a checker's budget ran out. `none`: the protocol was not run so.
   */
  state: "live" | "blocked" | "unsafe" | "unknown" | "none";
  /** Whether the protocol promises safety, and service after the faults. */
  promises: { safe: boolean; live: boolean };
  /** Whether it keeps its promises; false means a bug in the protocol. */
  kept: boolean;
  /** The number of seeds with each result. */
  seeds: { live: number; blocked: number; unsafe: number; unknown: number };
  /** The longest time in which clients waited and none was served: the median of all seeds; null without clients. */
  unavailable: number | null;
  /** How often faults of this class occurred, on all seeds together. */
  struck: number;
  /** The first seed with this result, unless it is `live`. */
  shown: { seed: string; property: string; why: string; replay: string } | null;
}
