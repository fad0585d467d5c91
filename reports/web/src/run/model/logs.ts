// The log lines of all nodes and the faults between them, in the order of time.

import { Cause, Effect } from "../format";
import type { Steps } from "./steps";

export interface Line {
  place: number;
  /** The number of its text; null for a fault. */
  text: number | null;
  /** How often the node wrote it in a row, and the place of the last time. */
  times: number;
  last: number;
}

/** Folds the repeats of a line, until its node writes another line or restarts, or a fault occurs or heals. */
export function logLines(steps: Steps): Line[] {
  const lines: Line[] = [];
  const latest = new Map<number, Line>();
  for (let place = 0; place < steps.length; place++) {
    const [lane, cause] = [steps.lane[place]!, steps.cause[place]!];
    if (cause === Cause.Boot) latest.delete(lane);
    if (cause === Cause.Strikes || cause === Cause.Heals || cause === Cause.Killed) {
      lines.push({ place, text: null, times: 1, last: place });
      latest.clear();
    }
    for (let effect = steps.effects[place]!; effect < steps.effects[place + 1]!; effect++) {
      if (steps.effect[effect] !== Effect.Log) continue;
      const text = steps.effectSays[effect]!;
      let line = latest.get(lane);
      if (line?.text !== text) {
        line = { place, text, times: 0, last: place };
        lines.push(line);
        latest.set(lane, line);
      }
      line.times++;
      line.last = place;
    }
  }
  return lines;
}

/** The message of a JSON line and its other fields. Any other line is a message without fields. */
export function splitLine(text: string): [message: string, fields: string] {
  try {
    const fields: Record<string, unknown> = JSON.parse(text, keepDigits);
    const name = typeof fields.msg === "string" ? "msg" : "message";
    const { [name]: message, ...others } = fields;
    return typeof message === "string" ? [message, JSON.stringify(others).slice(1, -1)] : [text, ""];
  } catch {
    return [text, ""];
  }
}

/** Keeps numbers as they were written, if the browser can: ids of 64 bits would be rounded. */
function keepDigits(_: string, value: unknown, context?: { source: string }): unknown {
  const { rawJSON } = JSON as { rawJSON?: (source: string) => unknown };
  return typeof value === "number" && context !== undefined && rawJSON !== undefined ? rawJSON(context.source) : value;
}
