// Selects the measures that the page shows first: those with a missed expectation, those of the answer, and those that
// differ clearly.

import type { Compared, Expected } from "../format";
import { WORDINGS } from "./measures";
import { type Result, Results } from "./results";

/** At most this many panels are open; more would not fit into the first window. */
const OPEN = 4;
/** A difference of at least this factor comes before smaller ones, and so does one that the scenario expects. */
const LARGE = 1.25;

export interface Selection {
  open: Result[];
  /** The others that differ clearly. */
  more: Result[];
  /** Main measures that do not differ clearly. */
  alike: Result[];
}

export function select(data: Compared): Selection {
  const results = new Results(data);
  const found = (names: Iterable<string>) => [...names].map((name) => results.of(name)).filter((one) => one !== null);
  const main = found(data.meanings?.map(({ measure }) => measure) ?? Object.keys(WORDINGS));
  const clear = main.filter(({ worst }) => worst.length > 0);
  const all = [...data.expected, ...data.contenders.flatMap((one) => one.expected)].filter(isMeasured);
  const missed = found(new Set(all.filter(({ met }) => met === false).map(measureOf)));
  const compared = found(new Set(data.expected.filter(isMeasured).map(measureOf)));
  const isFirst = (one: Result) => isLarge(one) || compared.includes(one);
  const [large, small] = [clear.filter(isFirst), clear.filter((one) => !isFirst(one))];
  const special = compared.filter((one) => !main.includes(one));
  const declared = (data.declared ?? []).filter(({ first }) => first).map(({ measure }) => measure);
  const own = found(declared).filter(({ worst }) => worst.length > 0);
  const bases = data.answer.flatMap(({ basis }) => (basis === undefined ? [] : [basis]));
  const named = found(new Set(bases));
  const wanted = [...new Set([...missed, ...named, ...special, ...own, ...large, ...small, ...compared])];
  // With nothing to compare, the values themselves are what there is to see.
  const shown = data.differences.length === 0 ? [...new Set([...wanted, ...main])] : wanted;
  const open = data.contenders.some((one) => one.standing.state !== "passed") ? OPEN - 1 : OPEN;
  const isAlike = (one: Result) => data.differences.length > 0 && main.includes(one) && !clear.includes(one) && !named.includes(one);
  const more = shown.slice(open).filter((one) => !isAlike(one));
  const known = [...shown.slice(0, open), ...more].filter((one) => clear.includes(one) || !named.includes(one));
  return {
    open: shown.slice(0, open),
    more,
    alike: main.filter((one) => !known.includes(one) && one.among > 1),
  };
}

function isLarge({ apart }: Result): boolean {
  const times = apart?.times ?? 0;
  return times === 0 || Math.max(times, 1 / times) >= LARGE;
}

function isMeasured({ scope }: Expected): boolean {
  return scope === "each" || scope === "all" || scope === "between";
}

/** `messages-per-op: pbft > 4 x raft` and `ok >= 300` begin with their measure. */
export function measureOf({ text }: Expected): string {
  return /^[^\s:]*/.exec(text)![0];
}
