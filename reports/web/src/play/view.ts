// One moment of a run, with what all parts of the page need of it.

import { kindName } from "../run/describe";
import { upperBound } from "../run/model/search";
import { cutWays, type Way } from "../run/model/cuts";
import { lifeAt } from "../run/model/lives";
import { clockIn, isCrowd } from "../run/model/replicas";
import { placeAt } from "../run/model/steps";
import type { Run } from "../run/model/run";
import type { Scene } from "./engine";
import type { Entry, Timer, Tone } from "./format";
import { type Hold, holdsOf } from "./locks";
import { changesOf, stateAt, timerAt } from "./moment";
import type { Statuses } from "./statuses";

export interface View {
  run: Run;
  time: number;
  /** Null while the run plays. `message` is the kind of message that the caption of this moment is about. */
  still: { message: string | null } | null;
  /** The place of the latest step; -1 for none. */
  place: number;
  /** The directions in which no message passes, from one node to another. Empty in a large cluster. */
  cut: ReadonlySet<Way>;
  statuses: Statuses;
  /** All locks of the run, and who believes now that it holds one. */
  locks: string[];
  holds: Hold[];
  /** The timer for which a node waits; null if it waits for none. */
  timer(node: number): Timer | null;
  /** The latest state of a node, as text. */
  state(node: number): string;
  /** What a node does, if its protocol says this. */
  label(node: number): { words: string; tone: Tone } | null;
  isLiar(lane: number): boolean;
  /** The end of a node's log, and what the labels of its entries are. */
  log(node: number): Entry[];
  logsAbout: string;
}

/** Returns what is true at any moment of a run. */
export function viewsOf({ run, statuses, timers: all, labels, logs, lying }: Scene): (time: number, still: View["still"]) => View {
  const changes = changesOf(run);
  const byLock = holdsOf(run);
  const [locks, holds] = [[...byLock.keys()], [...byLock.values()].flat()];
  const timers = run.nodes.map((): Timer[] => []);
  for (const timer of all) timers[timer.lane]?.push(timer);

  const labelled = labels.map((own) => new Changes(own.map(([place, words, tone]) => [place, { words, tone }])));
  const byNode = run.nodes.map((): [number, Entry[]][] => []);
  for (const [node, place, entries] of logs.changes) byNode[node]?.push([place, entries]);
  const logged = byNode.map((own) => new Changes(own));
  const lies = run.page.faults.filter(({ kind, idle }) => lying.includes(kind) && !idle);

  return (time, still) => {
    const place = placeAt(run.steps, time);
    return {
      run,
      time,
      still,
      place,
      cut: isCrowd(run) ? new Set() : cutWays(run, time),
      statuses,
      locks,
      holds: holds.filter(({ from, until }) => from <= time && time < until),
      timer: (node) => timerAt(timers[node]!, time),
      state: (node) => stateAt(run, changes[node]!, place),
      label: (node) => labelled[node]?.at(place) ?? null,
      isLiar: (lane) => lies.some(({ hit, from, until }) => hit.includes(lane) && from <= time && (until === null || time < until || until >= run.end)),
      log: (node) => logged[node]!.at(place) ?? NO_ENTRIES,
      logsAbout: logs.about,
    };
  };
}

const NO_ENTRIES: Entry[] = [];

/** A value that changes in some steps. */
class Changes<Value> {
  private readonly places: number[];

  constructor(private readonly all: [place: number, value: Value][]) {
    this.places = all.map(([place]) => place);
  }

  at(place: number): Value | undefined {
    return this.all[upperBound(this.places, place) - 1]?.[1];
  }
}

/** The first node that leads and is up; null if there is none. */
export function leaderAt({ nodes, lives }: Run, time: number): number | null {
  const leads = (lane: number) => lifeAt(lives, lane, time)?.role === "leader" && lifeAt(lives, lane, time)?.is === "up";
  return nodes.find(leads) ?? null;
}

/** A message on its way. */
export interface Flight {
  /** Its place among the messages of the run. */
  message: number;
  /** The lanes of its sender and its receiver. */
  from: number;
  to: number;
  /** How much of its way is behind it, from 0 to 1. */
  part: number;
  is: "node" | "client" | "lost";
  name: string;
  /** Its vector clock; empty if it has none. */
  clock: string;
}

/** For how long a message is shown that is lost as it leaves, in nanoseconds. */
const LOST = 13e6;
/** The most messages that are drawn. */
const MOST = 400;

export function flying({ run, time }: View): Flight[] {
  const { messages, steps, nodes } = run;
  const found: Flight[] = [];
  for (let i = upperBound(messages.sent, time) - 1; i >= 0 && found.length < MOST; i--) {
    if (messages.latest[i]! + LOST <= time) break;
    const sent = messages.sent[i]!;
    const isLost = messages.receiver[i]! < 0;
    const ended = isLost ? Math.max(messages.ended[i]!, sent + LOST) : messages.ended[i]!;
    if (ended <= time) continue;
    const [from, to] = [steps.lane[messages.sender[i]!]!, messages.to[i]!];
    found.push({
      message: i,
      from,
      to,
      part: (time - sent) / Math.max(1, ended - sent),
      is: isLost ? "lost" : Math.max(from, to) >= nodes.length ? "client" : "node",
      name: kindName(run, messages.kind[i]!),
      clock: clockIn(run.texts.get(messages.text[i]!)),
    });
  }
  return found;
}
