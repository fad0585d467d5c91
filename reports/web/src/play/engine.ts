// Asks for the run of a scenario with changes. No other part of the page knows where runs come from.

import { decode, type Run } from "../run/model/run";
import type { Act } from "./acts";
import type { Answer, Beside, Sentence, Timer } from "./format";
import { Statuses } from "./statuses";

/** Everything that determines a run. */
export interface Choice {
  /** A scenario in TOML; not used if there is a lesson. */
  scenario: string;
  lesson: string | null;
  /** Whether to use the change that the lesson proposes. */
  next: boolean;
  /** Another seed than that of the scenario. */
  seed: number | null;
  /** Planted bugs. */
  bugs: readonly string[];
  /** The ids of faults of the scenario that are left out. */
  without: readonly string[];
  acts: readonly Act[];
}

/** A run, as the parts of the page show it. */
export interface Scene extends Beside, Pick<Answer, "shown" | "labels" | "logs" | "lying"> {
  run: Run;
  sentences: Sentence[];
  timers: Timer[];
  statuses: Statuses;
  epoch: string;
  /** The end of the time axis. */
  end: number;
  /** Whether the run was stopped before its end. */
  isPart: boolean;
}

/** A run in JSON, or a message for the user. */
export interface Reply {
  isRun: boolean;
  text: string;
}

/** The scenario cannot run. The message is shown to the user. */
export class Refused extends Error {}

let engine = ask;

/** Lets something other than the server of the page compute the runs. */
export function useEngine(other: typeof ask): void {
  engine = other;
}

/** Returns the run of a choice, with its steps `from` a time on. With `until`, it stops at this time. */
export async function compute(choice: Choice, signal?: AbortSignal, until: number | null = null, from = 0): Promise<Scene> {
  const request = JSON.stringify({ ...choice, from: Math.floor(from), until: until === null ? null : Math.ceil(until) });
  const { isRun, text } = await engine(request, signal);
  if (!isRun) throw new Refused(text);
  const { beside, timers, statuses, run: page, ...others } = JSON.parse(text) as Answer;
  const run = decode(page);
  return { ...beside, ...others, run, timers: timers.map(timer), statuses: new Statuses(statuses), end: run.end, isPart: until !== null };
}

function timer([lane, from, length, ended]: Answer["timers"][number]): Timer {
  return { lane, from: from * 1e3, until: (from + length) * 1e3, end: (from + ended) * 1e3 };
}

async function ask(body: string, signal?: AbortSignal): Promise<Reply> {
  try {
    const answer = await fetch("run", { method: "POST", body, signal: signal ?? null });
    return { isRun: answer.ok, text: await answer.text() };
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Refused("splitbrain does not respond. Start it again in the terminal.");
  }
}
