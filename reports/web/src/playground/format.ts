// What the playground and its engine, the crate `live/in-page`, send to each other.

import type { Start } from "../play/format";

/** What the page starts with. */
export interface Data {
  schema: "splitbrain.playground/1";
  version: string;
  live: Start;
  /** The protocols that the page offers first: name and title. It also has their other forms. */
  algorithms: [name: string, title: string][];
  examples: Example[];
  /** The licences of splitbrain and of the libraries in the page. */
  licences: string;
}

export interface Example {
  /** The heading under which it stands. */
  group: string;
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
  /** `play` asks the page to show a lesson, or else this scenario. */
  | { event: "watch"; scenario: string; lesson: string | null };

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
}

export interface Problem {
  /** Both count from 1. A problem of the whole file has none. */
  line?: number;
  column?: number;
  message: string;
  /** What to write instead. */
  help?: string;
}
