// A decoded run, as the parts of the page read it.

import type { Finding, Page } from "../format";
import { decodeDisks, type Disk } from "./disks";
import { decodeLives, type Lives } from "./lives";
import { decodeMessages, type Messages } from "./messages";
import { decodeOperations, type Operations } from "./operations";
import { decodeSteps, placeAt, placeOfStep, type Steps } from "./steps";
import { TextReader, Texts } from "./texts";

export interface Run {
  page: Page;
  texts: Texts;
  steps: Steps;
  messages: Messages;
  lives: Lives;
  disks: Disk[];
  operations: Operations;
  blamed: Set<number>;
  nodes: number[];
  clients: number[];
  end: number;
  /** The violation of the property that leads the findings. */
  violation: Violation | null;
  /** The properties that this scenario expects to fail. */
  expected: ReadonlySet<string>;
}

export interface Violation {
  at: number;
  /** The place of its step; -1 if it is not here. */
  place: number;
  what: string;
}

export function decode(page: Page): Run {
  const lanes = page.lanes.length;
  const reader = new TextReader();
  const texts = new Texts(page.texts);
  const steps = decodeSteps(page.steps, lanes, reader);
  const end = Math.max(page.head.end, steps.at.at(-1) ?? 0, 1);
  const operations = decodeOperations(page.operations, lanes, end, reader);
  const which = (is: "node" | "client") => page.lanes.flatMap((lane, i) => (lane.is === is ? [i] : []));
  return {
    page,
    texts,
    steps,
    messages: decodeMessages(steps, page.lost, page.kinds, texts),
    lives: decodeLives(page.lives, lanes, end),
    disks: decodeDisks(page.disks, lanes),
    operations,
    blamed: new Set(page.blame?.operations ?? []),
    nodes: which("node"),
    clients: which("client"),
    end,
    violation: firstViolation(page, steps),
    expected: new Set(page.head.breaks),
  };
}

function firstViolation(page: Page, steps: Steps): Violation | null {
  const [first] = page.findings;
  if (first?.verdict === "broken" && first.at !== null) return { at: first.at, place: placeOf(steps, first), what: first.property };

  if (page.blame === null) return null;
  return { at: page.blame.at, place: placeAt(steps, page.blame.at), what: "linearizable" };
}

/** The failed property that leads the findings, with its reason. */
export function violated({ page }: Run): Finding | undefined {
  const [first] = page.findings;
  return first?.verdict === "broken" ? first : undefined;
}

/** The place of the step at which something was found; -1 if it is not here. */
export function placeOf(steps: Steps, finding: Finding): number {
  if (finding.step === null) return finding.at === null ? -1 : placeAt(steps, finding.at);
  return placeOfStep(steps, finding.step);
}
