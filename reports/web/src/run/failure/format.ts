// The data of a failure. Times are in nanoseconds, and a lane is an index into the `lanes` of the run.

/** The story of the first finding. */
export interface Failure {
  isReduced: boolean;
  /** `3 nodes, 1 fault, 2 operations` */
  size: string;
  /** The planted bugs. `about` is a sentence without a full stop. */
  bugs: { id: string; about: string }[];
  /** The columns of the diagram. */
  lanes: number[];
  /** The role of each column, such as `participant`. It can be empty. */
  roles: string[];
  /** The facts from which the violation follows, in the order of time. It can be empty. */
  chain: Link[];
  steps: StoryStep[];
  arrows: Arrow[];
  /** The index of the step that violates the property; null if it fails after the last step, as at a deadline. */
  violation: number | null;
  /** Where the run first differs from the run without the planted bug. The index is null outside the story. */
  difference: { index: number | null; text: string } | null;
  /** Lines about the operations that the violation is about. */
  operations: string[];
  /** The states at the violation. */
  states: { title: string; rows: State[] };
  /** The other properties that failed, in the order to show. */
  others: { property: string; why: string }[];
}

/** A sentence of the chain of reasons. */
export interface Link {
  /** The indexes of its steps. There are several if several nodes do the same. */
  rows: number[];
  text: string;
  /** The internal invariant that its step violates, before the property that leads. */
  breaks: string | null;
}

export interface StoryStep {
  /** The number of the step in the run. */
  step: number;
  at: number;
  /** Null for a fault. It can be a lane without a column. */
  lane: number | null;
  /** The lanes that a fault hits. */
  hit: number[];
  sign: "step" | "crash" | "restart" | "pause" | "fault" | "heal" | "candidate" | "leader";
  caption: string;
  /** The full sentence. It can have several lines. */
  detail: string;
  /** The lanes that are down after the step, and those that lead. */
  down: number[];
  leaders: number[];
  /** Null if the node shows no state. */
  node: NodeChange | null;
  /** The logs after the step. */
  logs: Logs | null;
}

/** A message between two columns. */
export interface Arrow {
  from: number;
  to: number;
  kind: string;
  /** What it says in a few words. It can be empty. */
  content: string;
  fate: "arrives" | "lost" | "late" | "twice" | "changed";
  /** Its ends, in half rows from the top. Row `i` is at `2i + 1`, and an even number is a step between two rows. */
  start: number;
  end: number;
  /** The numbers of the steps in which it leaves and arrives. The latter is null if it has not arrived by the violation. */
  sent: number;
  received: number | null;
}

export interface State {
  lane: number;
  /** The words that the playground shows beside the node. They can be empty. */
  label: string;
  tone: "plain" | "done" | "blocked" | "refused" | "undone";
  text: string;
}

/** A node before and after a step. */
export interface NodeChange {
  lane: number;
  /** Includes the fields that did not change. */
  fields: Field[];
  disk: { before: Disk; after: Disk } | null;
}

export interface Field {
  /** Can be empty. */
  name: string;
  before: string;
  after: string;
}

export interface Disk {
  /** The number of stored records, and the newest few. */
  records: number;
  newest: string[];
  /** The writes that are not synced yet. */
  unsynced: string[];
}

export interface Logs {
  /** `each cell has its term` */
  about: string;
  /** At most 10 indexes. */
  columns: number[];
  rows: { lane: number; cells: (Entry | null)[] }[];
}

export interface Entry {
  label: string;
  isCommitted: boolean;
}
