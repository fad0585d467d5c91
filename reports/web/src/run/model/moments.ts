// The few moments that explain a run: the decisive steps before a violation, or the main events of a run that held.

import { Cause, type CauseOfFailure, type Fault, type Moments } from "../format";
import { cutWays } from "./cuts";
import { lifeAt } from "./lives";
import { type Run, violated } from "./run";
import { arrives, placeAt, placeOfStep } from "./steps";

/** A numbered step of the explanation. */
export interface Mark {
  at: number;
  /** The place of its step; -1 if it is not here. */
  place: number;
  words: string;
}

export interface Moment extends Mark {
  /** The message that caused the step; -1 for none. */
  message: number;
  /** The lanes that take part; empty if all do. */
  lanes: ReadonlySet<number>;
  /** Whether the violation occurred in this step. */
  isEnd: boolean;
}

const MOST = 6;
/** This many of them are kept for the last crashes, cuts and losses of files. */
const FAULTS = 2;
/** An event after the outage counts like one that is this many times as far before it. */
const AFTER = 4;
/** The precision of the times of steps, in nanoseconds. */
export const MICROSECOND = 1000;

/** The decisive steps that led to the first violation, or the main events if nothing failed. */
export function momentsOf(run: Run, { causes, events }: Moments): Moment[] {
  return causes.length > 0 ? decisive(run, causes) : mainEvents(run, events);
}

function decisive(run: Run, all: CauseOfFailure[]): Moment[] {
  const finding = violated(run);
  const why = finding?.why ?? "";
  // Steps after the violation do not explain it.
  const end = all.map(({ step }) => step).lastIndexOf(finding?.step ?? -1);
  const causes = end < 0 ? all : all.slice(0, end + 1);
  const moments = causes.map((cause, i) => momentOf(run, cause.at, placeOfStep(run.steps, cause.step), cause.words.split("\n")[0]!, i === causes.length - 1));
  const faults = mainFaults(run, causes, why);
  const weights = moments.map((moment, i) => (moment.isEnd ? Infinity : faults.includes(causes[i]!) ? Number.MAX_VALUE : weigh(run, moment, why) + i / moments.length));
  return best(moments, weights);
}

/** The last major faults, at most one for each step. Faults of the nodes that the violation names are preferred. */
function mainFaults(run: Run, causes: CauseOfFailure[], why: string): CauseOfFailure[] {
  const names = namedLanes(run, why);
  const isNamed = ({ words }: CauseOfFailure) => [...namedLanes(run, words)].some((lane) => names.has(lane));
  const faults = causes.filter(({ major }) => major).filter(({ step }, i, all) => step !== all[i + 1]?.step);
  return faults.sort((a, b) => Number(isNamed(a)) - Number(isNamed(b))).slice(-FAULTS);
}

/** The moments with the highest weights, in the order of time. */
function best(moments: Moment[], weights: number[]): Moment[] {
  const order = moments.map((_, i) => i).sort((a, b) => weights[b]! - weights[a]!);
  return order.slice(0, MOST).sort((a, b) => a - b).map((i) => moments[i]!);
}

/** How much a step says about the violation. `why` is the sentence of the violation. */
function weigh(run: Run, moment: Moment, why: string): number {
  const { steps, lives } = run;
  const names = namedLanes(run, why);
  const lane = steps.lane[moment.place] ?? -1;
  const fault = faultAt(run, moment.place, moment.at);
  const isNamed = lane >= 0 ? names.has(lane) : fault?.hit.some((one) => names.has(one));
  const isElected = lives.leaders.some((reign) => reign.lane === lane && reign.at === steps.at[moment.place]);
  const epochs = why.match(/\b(?:term|view|ballot|round|epoch) \d+/g) ?? [];
  const isOfEpoch = epochs.some((epoch) => new RegExp(`\\b${epoch}\\b`).test(moment.words));
  // A fault that was over long before the violation explains little.
  const lasts = fault !== undefined && (fault.until ?? run.end) >= (run.violation?.at ?? 0) && changesCluster(run, moment.at);
  return (lane < 0 ? 1 : 2) * Number(isNamed) + 2 * Number(isOfEpoch) + 3 * Number(lasts) + Number(isElected) + Number(moment.message >= 0);
}

/** The fault that occurred in a step or, if the step is not here, at this time. */
function faultAt({ page, steps }: Run, place: number, at: number): Fault | undefined {
  if (place < 0) return page.faults.find((fault) => fault.from === at);
  return steps.lane[place]! < 0 ? page.faults[steps.what[place]!] : undefined;
}

/** Whether a node went down or stopped at this moment, or a link was cut. */
function changesCluster(run: Run, at: number): boolean {
  const [before, after] = [at - MICROSECOND, at + MICROSECOND];
  const is = (lane: number, time: number) => lifeAt(run.lives, lane, time)?.is ?? "up";
  if (run.nodes.some((lane) => is(lane, after) !== "up" && is(lane, before) === "up")) return true;
  return cutWays(run, after).size > cutWays(run, before).size;
}

/** The nodes and clients that a text names. */
export function namedLanes({ page }: Run, text: string): Set<number> {
  const words = new Set(text.split(/[^\p{L}\p{N}_-]+/u));
  return new Set(page.lanes.flatMap(({ name }, lane) => (words.has(name) ? [lane] : [])));
}

/** Of many events, those next to the longest outage are chosen. Events before it count more: they may be its cause. */
function mainEvents(run: Run, events: Moments["events"]): Moment[] {
  const moments = events.map(({ at, words }) => momentOf(run, at, stepOf(run, at, words), words, false));
  const lastHeal = [...moments].reverse().find(({ place }) => run.steps.cause[place] === Cause.Heals);
  const ranks = moments.map((moment) => rank(run, moment) + Number(moment === lastHeal));
  const centre = moments[ranks.indexOf(Math.max(...ranks))]?.at ?? 0;
  const distance = ({ at }: Moment) => (at <= centre ? centre - at : AFTER * (at - centre)) / run.end;
  return best(moments, moments.map((moment, i) => ranks[i]! - distance(moment) / (1 + AFTER)));
}

/** How much an event says about a run that held. The end of an outage, which a client notices, says the most. */
function rank(run: Run, { place, at }: Moment): number {
  const { steps, lives } = run;
  const lane = steps.lane[place] ?? -1;
  if (run.clients.includes(lane)) return 4;
  if (lane < 0) return steps.cause[place] === Cause.Strikes ? 2 + Number(changesCluster(run, at)) : 1;
  return lives.leaders.some((reign) => reign.lane === lane && reign.at === at) ? 3 : 0;
}

/** The step at this moment that the words are about: they start with the name of its node. */
function stepOf(run: Run, at: number, words: string): number {
  const { steps, page } = run;
  const last = placeAt(steps, at);
  for (let place = last; place >= 0 && steps.at[place] === steps.at[last]; place--) {
    const name = page.lanes[steps.lane[place]!]?.name ?? "fault";
    if (words.startsWith(`${name} `)) return place;
  }
  return last;
}

function momentOf(run: Run, at: number, place: number, words: string, isEnd: boolean): Moment {
  const { steps, messages, nodes } = run;

  // A step after a disk sync continues the work of the step that started the sync.
  const begun = place >= 0 && steps.cause[place] === Cause.Synced && steps.by[place]! >= 0 ? steps.by[place]! : place;
  const message = begun >= 0 && arrives(steps.cause[begun]!) ? messages.cause[begun]! : -1;

  const lane = steps.lane[place] ?? -1;
  const lanes = new Set(lane >= 0 ? [lane] : faultAt(run, place, at)?.hit.filter((one) => nodes.includes(one)));
  if (message >= 0) lanes.add(messages.to[message]!).add(steps.lane[messages.sender[message]!]!);
  return { at: steps.at[place] ?? at, place, words, message, lanes, isEnd };
}
