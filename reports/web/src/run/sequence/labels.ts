// The texts beside a step: what it sends, and what else happens in it.

import { label } from "../../page/words";
import { kindName } from "../describe";
import { Cause } from "../format";
import { clockIn } from "../model/replicas";
import type { Run } from "../model/run";
import { epochName, wordingOf } from "../model/wording";
import type { Shown } from "./shown";

/** A fault with a longer description is named by its kind. Its tooltip has the rest. */
const FAULT = 20;

export interface Label {
  /** One text for each kind of message, so that a broadcast is named once. */
  sends: { kind: number; text: string }[];
  note: string;
}

/** The labels of the steps that have one. */
export function labelsOf(run: Run, { sent }: Shown): Map<number, Label> {
  const labels = new Map<number, Label>();
  for (const [place, messages] of sent) {
    const note = noteOf(run, place, messages.length > 0);
    if (note !== "" || messages.length > 0) labels.set(place, { sends: sendsOf(run, messages), note });
  }
  return labels;
}

function sendsOf(run: Run, messages: number[]): Label["sends"] {
  const { kind: kindOf, text: textOf } = run.messages;
  return [...new Set(messages.map((message) => kindOf[message]!))].map((kind) => {
    const same = messages.filter((message) => kindOf[message] === kind);
    const clocks = new Set(same.map((message) => clockIn(run.texts.get(textOf[message]!))));
    const parts = [kindName(run, kind), ...(clocks.size === 1 ? clocks : []), same.length > 1 ? `×${same.length}` : ""];
    return { kind, text: parts.filter((part) => part !== "").join(" ") };
  });
}

function noteOf(run: Run, place: number, isSender: boolean): string {
  const { steps, violation, lives } = run;
  if (violation?.place === place) return `✗ ${label(violation.what, 40)} fails here`;
  if (steps.lane[place]! < 0) return faultNote(run, place);
  const reign = lives.leaders.find(({ lane, at }) => lane === steps.lane[place] && at === steps.at[place]);
  // Several steps of a node can have the same time. After the last one, it certainly leads.
  if (reign !== undefined && isLastAtItsTime(run, place)) return label(`becomes ${wordingOf(run).leader}${epochName(run, reign.epoch, " of ")}`, 40);
  if (steps.cause[place] === Cause.Killed) return "is killed";
  return steps.cause[place] === Cause.Timer && isSender ? "timer" : "";
}

function isLastAtItsTime({ steps }: Run, place: number): boolean {
  for (let next = place + 1; steps.at[next] === steps.at[place]; next++) if (steps.lane[next] === steps.lane[place]) return false;
  return true;
}

function faultNote({ steps, page }: Run, place: number): string {
  if (steps.cause[place] === Cause.Idle) return "fault without effect";
  const { kind = "fault", words = kind } = page.faults[steps.what[place]!] ?? {};
  const name = label(words.length <= FAULT ? words : kind);
  return steps.cause[place] === Cause.Heals ? `${name} ends` : name;
}
