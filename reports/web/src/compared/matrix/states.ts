// The possible results of a protocol under a class of faults.

import type { Cell } from "../format";

interface State {
  sign: string;
  word: string;
  /** For the line above the matrix. */
  short: string;
  about: string;
}

export const STATES: Record<Cell["state"], State> = {
  live: {
    sign: "✓",
    word: "live",
    short: "safe, and clients are served",
    about: "safe on every seed, and clients were served during and after the faults",
  },
  blocked: {
    sign: "▮",
    word: "blocked",
    short: "safe, but clients are not served",
    about: "safe on every seed, but service stopped for more than half of the time with faults, or did not resume afterwards",
  },
  unsafe: {
    sign: "✗",
    word: "unsafe",
    short: "unsafe",
    about: "a safety property failed on at least one seed",
  },
  unknown: {
    sign: "?",
    word: "undecided",
    short: "undecided",
    about: "no check failed, but at least one reached its limit before it had a result",
  },
  none: {
    sign: "–",
    word: "not applicable",
    short: "not applicable",
    about: "the faults had no effect, for example because the protocol uses no disk",
  },
};

export function stateOf({ state }: Cell): State {
  return Object.hasOwn(STATES, state) ? STATES[state] : STATES.unknown;
}

export type Promised = "both" | "safe" | "live" | "nothing";

export function promisedOf({ promises }: Cell): Promised {
  if (promises.safe && promises.live) return "both";
  return promises.safe ? "safe" : promises.live ? "live" : "nothing";
}

export const PROMISES: Record<Promised, string> = {
  both: "safety, and service after the faults",
  safe: "safety only",
  live: "service after the faults only",
  nothing: "nothing",
};
