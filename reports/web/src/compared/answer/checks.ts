// How the page asks who passed all checks.

import type { Compared } from "../format";
import { measureOf } from "./select";

/** Where such a measure is compared, failing a check that is not promised can be a choice. */
export function isTradeOff({ expected, declared = [] }: Compared): boolean {
  const traded = declared.filter(({ headline }) => headline !== null && headline.kind !== "cost");
  return traded.some(({ measure }) => expected.some((one) => measureOf(one) === measure));
}

/** What the kinds of faults are called in a sentence. Several kinds share a name. */
const FAULTS: [name: string, kinds: string[]][] = [
  ["a Byzantine node", ["silence", "equivocate", "forge", "replay", "dawdle", "false-reply", "twins"]],
  ["crashes", ["crash", "torn-crash", "restart"]],
  ["lost disks", ["wiped-crash", "lying-sync", "bit-rot"]],
  ["partitions", ["cut", "one-way-cut"]],
  ["pauses", ["pause"]],
  ["lost messages", ["loss"]],
];

/** `crashes and partitions`, or `the faults` if there are many kinds. A Byzantine node is harder than all others. */
export function faultsOf({ contenders }: Compared): string {
  const kinds = [...new Set(contenders.flatMap(({ fired }) => fired.map(({ kind }) => kind)))];
  const names = new Set(kinds.map((kind) => FAULTS.find(([, of]) => of.includes(kind))?.[0]));
  if (names.has(FAULTS[0]![0])) return FAULTS[0]![0];
  return names.has(undefined) || names.size === 0 || names.size > 2 ? "the faults" : [...names].sort().join(" and ");
}
