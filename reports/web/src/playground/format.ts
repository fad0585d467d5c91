// What the playground and its engine, the crate `live/in-page`, send to each other.

import type { Verdict } from "../page/verdicts";
import type { Start } from "../play/format";

/** What the page starts with. */
export interface Data {
  schema: "splitbrain.playground/1";
  version: string;
  /** The oldest version of Rust that builds splitbrain. */
  rust: string;
  /** The address of the repository; null if the page was built without one. */
  repository: string | null;
  live: Start;
  /** The protocols that the page offers first: name and title. It also has their other forms. */
  algorithms: [name: string, title: string][];
  offers: Offer[];
  examples: Example[];
  /** The licences of splitbrain and of the libraries in the page. */
  licences: string;
}

/** The short lists of an algorithm. */
export interface Offer {
  algorithm: string;
  examples: [name: string, title: string][];
  /** The example with random faults. */
  search: string;
  bugs: [id: string, title: string][];
  rivals: string[];
}

export interface Example {
  /** The heading under which it stands. */
  group: string;
  /** The algorithms that it runs. */
  algorithms: string[];
  name: string;
  title: string;
  text: string;
}

export type Bytes = Uint8Array<ArrayBuffer>;

export interface Request {
  /** `command` takes a command line, `check` the path of a scenario, and `watch` a request of the live page. */
  kind: "command" | "check" | "watch";
  text: string;
  /** All files that the engine can read, the oldest first. */
  files: [path: string, content: Bytes][];
}

/** What the engine reports while it works. */
export type Event =
  /** Standard output, standard error, or the message of a panic. Colours are ANSI codes. */
  | { event: "output" | "note" | "panic"; body: Bytes }
  /** `all` is null if the amount of work is unknown. */
  | { event: "progress"; what: string; done: number; all: number | null; words: string }
  /** It has written a file, which is now the newest one. */
  | { event: "file"; path: string; body: Bytes }
  | { event: "removed"; path: string }
  | Watched
  | Judged
  | Shown;

/** `play` asks the page to show a lesson, or else this scenario. */
export interface Watched {
  event: "watch";
  scenario: string;
  lesson: string | null;
}

/** The verdict on a comparison, or on the runs of one protocol or variant. */
export interface Judged {
  event: "verdict";
  name: string;
  verdict: Verdict;
  words: string;
  /** Whether it holds because a failure that the scenario demonstrates has occurred. */
  is_expected: boolean;
}

/** The run that the report with this path shows. */
export interface Shown {
  event: "shown";
  path: string;
  seed: string;
  /** Whether a property has failed, also one that is expected to fail, or is not promised. */
  has_violation: boolean;
  /** If it fails: a scenario that repeats it, and the same without its planted bugs. */
  failure: { scenario: string; sound: string | null } | null;
}

/** The last message of a worker. */
export type End = { event: "exit"; code: number } | { event: "crash"; why: string };

/** The answer to `check`. A scenario with problems has only `text` and `problems`. */
export interface Checked {
  /** The file, whatever its encoding was. */
  text: string;
  problems: Problem[];
  /** Its protocols and variants, which `compare` compares, and the arguments that choose each of them. */
  contenders: [name: string, words: string][];
  /** Its own seeds, as `--seeds` takes them, and the first of them. */
  seeds: string;
  first_seed: string;
  /** The bugs that can be planted in its protocols. */
  bugs: [id: string, about: string][];
  choices: Choices | null;
}

/** The commands that fit a scenario. */
export interface Choices {
  title: string;
  /** The algorithm of which its first protocol is a form. */
  algorithm: string | null;
  /** The bugs that its text plants, and the text without them. */
  planted: string[];
  sound: string | null;
  run: Command;
  search: Command;
  /** Whether the search adds random faults, because the scenario has none. */
  adds_faults: boolean;
  rivals: Rival[];
}

/** A command line without its options for seeds, bugs and reports, and its usual seeds. */
export interface Command {
  line: string;
  seeds: string;
}

export interface Rival {
  /** Empty for the protocols and variants of the scenario itself. */
  name: string;
  compare: Command;
  /** Whether it cannot run the scenario, so that both algorithms get a standard one. */
  is_standard: boolean;
  /** The argument that names the scenario with this rival. Empty for a standard scenario. */
  file: string;
}

export interface Problem {
  /** Both count from 1. A problem of the whole file has none. */
  line?: number;
  column?: number;
  message: string;
  /** What to write instead. */
  help?: string;
}
