// The data of the page. `results/src/json/check.rs` describes the fields.

export interface Cited {
  index: number;
  file: string | null;
  line: number;
  "end-line": number | null;
  client: string;
  text: string;
}

export type Interval = [from: number, until: number];

export interface Bar {
  operation: Cited;
  key: string;
  status: "ok" | "fail" | "unknown" | "fault";
  places: Interval;
  times: Interval | null;
}

export interface Data {
  schema: "splitbrain.check-page/1";
  checked: { file: string; model: string; level: string; verdict: string; why: string; operations: number; conflict: Cited[]; order: number[] };
  /** The verdict, the size of the history and the notes, in words. */
  word: string;
  size: string;
  remarks: string[];
  bars: Bar[];
}

/** Where an operation is in its file. */
export function place({ file, line, "end-line": end }: Cited): string {
  if (file !== null) return `${file}:${line}`;
  return end === null ? `line ${line}` : `lines ${line}, ${end}`;
}
