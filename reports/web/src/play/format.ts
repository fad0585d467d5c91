// The data of the live page, which `reports::page::live` and the crate `live` write.

import type { Page } from "../run/format";

/** What the page starts with. */
export interface Start {
  schema: "splitbrain.play/1";
  /** A scenario in TOML, with a single seed. */
  scenario: string;
  /** The name of a lesson to start with instead. */
  lesson: string | null;
  lessons: LessonAbout[];
  /** How the user starts splitbrain. */
  program: string;
}

export interface LessonAbout {
  name: string;
  title: string;
  /** The protocol of its scenario, as in the head of a run. */
  protocol: string;
  question: string;
  /** What to try next. */
  next: string;
  /** Its scenario as it is, and with this change. */
  scenarios: [string, string];
  /** A scenario of its protocol without faults. */
  cluster: string;
}

/** The answer to a choice: its run. */
export interface Answer {
  beside: Beside;
  /** The time of which it has the steps, in nanoseconds. `until` is null if it has all later ones. */
  shown: { from: number; until: number | null };
  /** The protocol's word for an epoch, such as `term`. */
  epoch: string;
  /** What happened, in sentences, in the order of time. */
  sentences: Sentence[];
  /** The lane, the start, the length and the time until it ended, in microseconds; in the order of their start. */
  timers: [lane: number, from: number, length: number, ended: number][];
  statuses: Statuses;
  /** For each node: what it does from a step on, if its protocol says this. */
  labels: [place: number, words: string, tone: Tone][][];
  logs: Logs;
  /** The kinds of fault that make a node Byzantine. */
  lying: string[];
  run: Page;
}

/** How the drawing marks a node. */
export type Tone = "plain" | "done" | "blocked" | "refused" | "undone";

/** The ends of the logs, if the protocol reports them. */
export interface Logs {
  /** What the labels of the entries are, such as `term`; empty without logs. */
  about: string;
  /** The log of a node from a step on. */
  changes: [node: number, place: number, entries: Entry[]][];
}

export type Entry = [index: number, label: string, isCommitted: boolean];

/** What nodes store and what clients are, if the protocol reports it. Times are in nanoseconds. */
export interface Statuses {
  /** Each row once. `group` is the title of all rows of a kind, such as `keys`. */
  rows: [group: string, key: string, value: string, note: string, isWarning: boolean][];
  /** The status of a lane from a time on, in the order of time. */
  changes: {
    lane: number;
    at: number;
    /** What a client is, such as `worker`; empty for a node. */
    role: string;
    words: string;
    /** Places in `rows`. */
    rows: number[];
    /** The number of rows that were left out. */
    more: number;
    /** When its lock expires. */
    expires: number | null;
  }[];
  /** The writes that clients such as a database have made or refused. */
  writes: [lane: number, at: number, token: string, isMade: boolean][];
}

/** What the page shows in addition to the run. */
export interface Beside {
  /** The scenario with everything that the user changed. `splitbrain run` gives the same run for it. */
  scenario: string;
  /** The highest id of the scenario's own faults. The user's acts have higher ones. */
  last_id: number;
  /** The bugs that the protocol knows: id and description. */
  bugs: [id: string, about: string][];
  /** The ways in which its nodes can lie; empty if it knows none. */
  lies: [name: string, about: string][];
  /** Examples of what a client can ask; empty if the protocol has no clients. */
  requests: string[];
  /** The texts of the lesson. */
  captions: Caption[];
  /** What the scenario requires of each run. `met` is null if this run does not decide it. */
  requirements: { name: string; met: boolean | null; why: string }[];
  /** What is not promised in this run and why, in the words of `splitbrain run`. Null if there is nothing to say. */
  not_promised: string | null;
}

export interface Caption {
  /** When it appears, in nanoseconds; null if its event does not happen in this run. */
  at: number | null;
  text: string;
  /** The kind of message that it is about. */
  message: string | null;
}

export interface Sentence {
  /** In nanoseconds. */
  at: number;
  words: string;
}

/** The time for which a node waits, in nanoseconds. */
export interface Timer {
  lane: number;
  from: number;
  until: number;
  /** When the node started the timer again, cancelled it, or restarted. */
  end: number;
}
