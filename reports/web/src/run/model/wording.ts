// Roles and epochs in the words of the protocol.

import type { Wording } from "../format";
import type { Run } from "./run";
import { label } from "../../page/words";

const COMMON: Wording = { leader: "leader", follower: "follower", candidate: "candidate", epoch: "epoch", has_ballots: false };

export function wordingOf({ page }: Run): Wording {
  return page.wording ?? COMMON;
}

/** `Leader`, `Primary` or `Coordinator`, for a label. */
export function leaderLabel(run: Run): string {
  return label(wordingOf(run).leader).replace(/^./, (first) => first.toUpperCase());
}

/** `4`, or the ballot `2.n3`. Empty if the protocol has no word for epochs. */
export function epochNumber(run: Run, number: number): string {
  const { epoch, has_ballots } = wordingOf(run);
  if (epoch === null) return "";
  return has_ballots && number > 1000 ? `${Math.floor(number / 1000)}.n${number % 1000}` : String(number);
}

/** `term 4`, after these words. Empty if the protocol has no word for epochs. */
export function epochName(run: Run, number: number, before = ""): string {
  const { epoch } = wordingOf(run);
  return epoch === null ? "" : `${before}${epoch} ${epochNumber(run, number)}`;
}
