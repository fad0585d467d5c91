// What each measure says about the contenders: their medians, and which of them are clearly better or worse.

import { type Compared, QUANTILES, type Ranking, type Unit } from "../format";
import { wordingOf } from "./measures";

export interface Result extends Ranking {
  unit: Unit;
  /** What the measure is, in words; empty if the page does not have it. */
  about: string;
  /** By contender: the median over its seeds, and its values; null if it has none. */
  medians: (number | null)[];
  seeds: number[][];
  /** By contender: whether the median is a wait that never ended. */
  open: boolean[];
}

export class Results {
  private readonly known = new Map<string, Result | null>();

  constructor(readonly data: Compared) {}

  /** Null if no contender has a value. */
  of(measure: string): Result | null {
    const known = this.known.get(measure);
    if (known !== undefined) return known;
    const found = this.find(measure);
    if (found !== null) found.open = found.medians.map((value, place) => isOpen(this.data, place, measure, value));
    this.known.set(measure, found);
    return found;
  }

  private find(measure: string): Result | null {
    const { data } = this;
    const table = data.values.measures.find((one) => one.measure === measure);
    const about = data.differences.find((one) => one.measure === measure)?.about ?? "";
    const none = { measure, about, among: 0, best: [], worst: [], apart: null, open: [] };
    if (table === undefined) {
      const summed = data.contenders.map((_, place) => summary(data, place, measure));
      const unit = summed.find((one) => one !== null)?.unit;
      if (unit === undefined) return null;
      return { ...none, unit, medians: summed.map((one) => one?.value ?? null), seeds: summed.map(() => []) };
    }
    const isNever0 = wordingOf(measure)?.isNever0 === true;
    const valueOf = (value: number | null) => (isNever0 && value === 0 ? null : value);
    const rows = data.contenders.map((_, place) => (table.of[place] ?? []).map(valueOf));
    const seeds = rows.map((row) => row.filter((value) => value !== null));
    const medians = seeds.map((values) => (values.length === 0 ? null : median(values)));
    const result: Result = { ...none, unit: table.unit, medians, seeds };
    return { ...result, ...data.rankings.find((one) => one.measure === measure) };
  }
}

function median(values: number[]): number {
  return Float64Array.from(values).sort()[Math.floor((values.length - 1) / 2)]!;
}

/** Whether a value lies among the waits that never ended. */
function isOpen(data: Compared, place: number, measure: string, value: number | null): boolean {
  const [name, statistic] = measure.split(".");
  const waits = data.contenders[place]!.measures.find((one) => one.name === name)?.["never-ended"];
  return waits !== undefined && value !== null && statistic !== "count" && waits.min <= value && value <= waits.max;
}

/** The value over all samples of all seeds, for a measure whose values by seed are not in the page. */
function summary(data: Compared, place: number, measure: string): { unit: Unit; value: number } | null {
  const [name, statistic = ""] = measure.split(".");
  const found = data.contenders[place]!.measures.find((one) => one.name === name);
  if (found === undefined || found.samples === 0) return null;
  const { unit, min, max, total, samples, curve } = found;
  const known: Record<string, number> = { min, max, count: samples, "": total / samples };
  const share = { p50: 500, p90: 900, p99: 990, p999: 999 }[statistic];
  const value = share === undefined ? known[statistic] : curve[QUANTILES.indexOf(share)];
  return value === undefined ? null : { unit: statistic === "count" ? "count" : unit, value };
}
