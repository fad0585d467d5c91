// The data of a run: JSON in the page, deflated and in base64 (`load.ts`).
//
// `reports::page` writes it. Times are in nanoseconds of virtual time. Long lists are stored as columns: arrays of the
// same length. Neighbouring values are similar, so they compress well.

import type { Table } from "../page/tables";
import type { Failure } from "./failure/format";

/** The data of a run, for this page and for the live page. */
export interface Page {
  schema: "splitbrain.page/1";
  head: Head;
  /** The explanation of the failure, as the command line prints it; empty if nothing failed. */
  story: string;
  /** Without it, the page speaks of leaders and epochs. */
  wording?: Wording;
  /** The checked properties, failures first. All outputs lead with the first. */
  findings: Finding[];
  faults: Fault[];
  /** The rows of the diagram: first the nodes, then the clients. */
  lanes: Lane[];
  /** The name of each node, such as `orders`; empty if it has none. */
  names?: string[];
  /** Each site with the names of its nodes and clients. */
  sites?: [site: string, members: string[]][];
  /** The nodes in the order of their ring, from 0. */
  ring?: number[];
  /** The kinds of message. */
  kinds: string[];
  texts: Texts;
  steps: Steps;
  lost: Lost;
  lives: Lives;
  disks: Disks;
  /** Where clients take and leave locks. Only the live page has them. */
  holds?: [at: number, lane: number, takes: boolean, lock: string, token: string][];
  /** Left out if no node shows keys in its state. */
  replicas?: Replicas;
  operations: Operations;
  /** The operations that no order explains; null if there are none. */
  blame: Blame | null;
}

/** The words of a protocol for its roles and rounds. */
export interface Wording {
  leader: string;
  follower: string;
  candidate: string;
  /** Null if the numbers of its epochs mean nothing to a reader. */
  epoch: string | null;
  /** Whether the epoch 2003 is the ballot `2.n3`. */
  has_ballots: boolean;
}

/** The data of the report of one run. */
export interface Report extends Page {
  origin: Origin;
  moments: Moments;
  /** Present if the run failed and its nodes are not real servers. */
  failure?: Failure;
  small?: Small;
  requests?: Requests;
}

/** What was tested, in which search, and where a failure has started. */
export interface Origin {
  /** Such as `Two-phase commit`. If it is empty, the page takes the name of the protocol. */
  algorithm: string;
  /** The result of all runs of the command, such as `19 of 20 runs failed`. Empty for a replay. */
  search: string;
  /** The internal invariant that failed first, if a well-known property leads in its place. */
  firstInvariant: string | null;
}

/** The faults that a swarm has tried at the requests between services. */
export interface Requests {
  actions: string[];
  /** Each kind of request, and for each action whether it was tried. Null: it is not possible. */
  rows: [kind: string, tried: (boolean | null)[]][];
}

/** Only for a small run: one with a few written operations, or a few elections. */
export interface Small {
  tables: Table[];
  /** The faults, and the steps that the operations and elections caused: sorted indices in all steps of the run, from 0. */
  steps: number[];
}

/** What happened, in sentences. */
export interface Moments {
  /** The protocol's word for an epoch, such as `term`. */
  epoch: string;
  /** The steps that led to a violation by real servers, in the order of time; empty for other runs. */
  causes: CauseOfFailure[];
  /** The events of the run, in the order of time. */
  events: { at: number; words: string }[];
  /** The number of later events that were left out. */
  more: number;
}

export interface CauseOfFailure {
  /** The number of the step in the run; `steps` may not have it. */
  step: number;
  at: number;
  /** A sentence. Further lines have details, such as the new state. */
  words: string;
  /** Whether it is a crash, a cut, a loss of files or a similar fault. */
  major?: boolean;
}

export interface Head {
  scenario: string;
  title: string;
  protocol: string;
  /** As text: it can be larger than the integers that JavaScript represents exactly. */
  seed: string;
  /** Planted bugs. */
  planted: string[];
  engine: string;
  digest: string;
  verdict: "holds" | "broken" | "unknown" | "not-judged";
  /** What limits the worth of this verdict: the cluster never served again, or a promise was not judged. */
  caveats?: string;
  /** When the last fault has healed. */
  heal: number;
  /** When the run ended. */
  end: number;
  /** The number of steps of the run; `steps` may have fewer. */
  steps: number;
  /** The command that repeats the run. */
  reproduce: string;
  /** The scenario in TOML, line by line. */
  settings: string[];
  /** The properties that the scenario expects to fail. */
  breaks?: string[];
}

export interface Finding {
  property: string;
  /** A description of the property. */
  about: string;
  verdict: "holds" | "broken" | "unknown" | "not-judged";
  /** Whether it was promised under the faults that occurred. */
  promised: boolean;
  /** The reason of a failure; empty if the property holds. */
  why: string;
  /** When it failed, and at which step of the run. */
  at: number | null;
  step: number | null;
}

export interface Fault {
  /** `3`, or `3.2` for the second time of a fault that repeats. */
  id: string;
  kind: string;
  /** What it does, in words. */
  words: string;
  /** The lanes that it affects; empty for faults of links. */
  hit: number[];
  /** The lanes on each side of a cut. */
  sides?: number[][];
  from: number;
  /** Null for a fault without a duration; the end of the run for one that never heals. */
  until: number | null;
  /** True if it did not occur, for example because its event never came. */
  idle?: boolean;
}

export interface Lane {
  /** `n1`, `c1` */
  name: string;
  is: "node" | "client";
}

/**
 * Every text once, in the order of its first use. A text is a template in which each U+0001 stands for a number. Numbers
 * are stored as differences from the number at the same place in the previous text with the same template (or from 0).
 */
export interface Texts {
  templates: string[];
  /** The template of each text. */
  template: number[];
  /** The numbers of all texts, one after another. */
  numbers: number[];
}

/**
 * The codes of texts in a column: 0 is no text, 1 is the next new text, k + 1 is the k-th last new text, and -1, -2, …
 * are the first text of all, the second, …. Texts count in this order: for each step `says`, its effects, then `state`;
 * after all steps, for each operation `op`, then `reply`.
 */
export type TextColumn = number[];

/** Consecutive steps of the run. */
export interface Steps {
  /** The number of the first. */
  first: number;
  /**
   * The range of the places with full texts; the end is not included. For all others, `says` and `state` are 0, and the
   * only effects are Write and Sync.
   */
  words: [number, number];
  /** The time, in nanoseconds after the previous step. */
  at: number[];
  /** The lane that takes the step, or -1 for faults. */
  lane: number[];
  cause: Cause[];
  /** How many steps earlier its cause is; 0 if it has none, or if the cause is not in the page. */
  by: number[];
  /** The kind of a message, the place of a fault in `faults`, or 0. */
  what: number[];
  says: TextColumn;
  /** The number of its effects. */
  count: number[];
  /** The new state of the node, if it has changed. */
  state: TextColumn;
  effects: Effects;
}

export const enum Cause {
  Boot,
  Message,
  Request,
  Answer,
  Timer,
  Synced,
  /** A client acts without a message or a reply. */
  Client,
  Strikes,
  Heals,
  /** A fault had no effect. */
  Idle,
  /** The operating system kills the process. */
  Killed,
}

/** The effects of all steps, one after another. */
export interface Effects {
  is: Effect[];
  /** The receiver: a lane + 1, or 0 for none or all peers. */
  to: number[];
  says: TextColumn;
}

export const enum Effect {
  Send,
  Reply,
  Claim,
  Write,
  /** Starts a disk sync. */
  Sync,
  Timer,
  Invoke,
  Ask,
  Return,
  /** Foreign code changes its files. */
  File,
  /** Foreign code writes to its log. */
  Log,
}

/** Messages that never arrived. */
export interface Lost {
  /** The place in `steps` of the step that sent it. */
  by: number[];
  to: number[];
  /** When it was lost. */
  at: number[];
  /** loss, cut, corrupt, crash */
  why: string[];
}

/** The state of a node after each change, in order of time. */
export interface Lives {
  lane: number[];
  at: number[];
  is: ("up" | "down" | "paused")[];
  role: ("follower" | "candidate" | "leader")[];
  /** Its term, view or ballot. */
  epoch: number[];
}

/** Each change of a disk, in order. A lane without an entry has no known disk. */
export interface Disks {
  lane: number[];
  /** The number of the step after which it holds. For a sync that ends between two steps, it is the step before. */
  step: number[];
  /** The time from which it holds. */
  at: number[];
  /** This many of the lane's last Write effects up to that step are not on disk yet; 0 after a crash. */
  unsynced: number[];
  /** The number of stored records. */
  records: number[];
}

/** Each change of the value of a key at a node, in order of time. It covers steps that are left out, too. */
export interface Replicas {
  keys: string[];
  values: string[];
  at: number[];
  lane: number[];
  /** The place in `keys`. */
  key: number[];
  /** The place in `values`; null if the node no longer has the key. */
  value: (number | null)[];
  /** The time from which changes are left out; null if all are here. */
  until: number | null;
}

/** The operations of clients, in the order of their calls. */
export interface Operations {
  lane: number[];
  op: TextColumn;
  reply: TextColumn;
  /** The time of the call, in nanoseconds after the previous call. */
  call: number[];
  /** Its duration; -1 without a reply. */
  took: number[];
  /** 0: succeeded, 1: failed, 2: unknown. */
  ending: number[];
  /** The key with whose history it is checked. */
  key: number[];
  /** When it took effect in an order that explains all replies, in nanoseconds after `call`; -1 for none. */
  point: number[];
  /** The number of operations that were left out, before the first and after the last. */
  left: [number, number];
}

export interface Blame {
  key: number;
  /** The smallest set of operations that no order explains. */
  operations: number[];
  /** When the first reply arrived that no order explains. */
  at: number;
  sentence: string;
}
