// Describes steps, messages and operations.

import { Cause, Effect } from "./format";
import type { Run } from "./model/run";
import { count, exactly, label, shown, span } from "../page/words";

const CAUSES: Record<Cause, string> = {
  [Cause.Boot]: "starts",
  [Cause.Message]: "receives",
  [Cause.Request]: "receives a request",
  [Cause.Answer]: "receives a reply",
  [Cause.Timer]: "timer expires",
  [Cause.Synced]: "fsync completes",
  [Cause.Client]: "acts",
  [Cause.Strikes]: "occurs",
  [Cause.Heals]: "heals",
  [Cause.Idle]: "has no effect",
  [Cause.Killed]: "is killed",
};

const EFFECTS: Record<Effect, string> = {
  [Effect.Send]: "sends",
  [Effect.Reply]: "replies",
  [Effect.Claim]: "reports",
  [Effect.Write]: "writes",
  [Effect.Sync]: "starts an fsync",
  [Effect.Timer]: "sets a timer",
  [Effect.Invoke]: "starts an operation",
  [Effect.Ask]: "sends a request",
  [Effect.Return]: "completes an operation",
  [Effect.File]: "files",
  [Effect.Log]: "logs",
};

export function laneName(run: Run, lane: number): string {
  return label(run.page.lanes[lane]?.name ?? "?");
}

/** The site of a node or a client; empty without sites. */
export function siteName({ page }: Run, lane: number): string {
  return page.sites?.find(([, members]) => members.includes(page.lanes[lane]?.name ?? ""))?.[0] ?? "";
}

/** The site of a node, and what the protocol calls it, such as `orders`; empty if it has neither. */
export function givenName(run: Run, lane: number, most = 24): string {
  return label([siteName(run, lane), run.page.names?.[lane]].filter(Boolean).join(": "), most);
}

/** The node or client that takes this step, or the number of the fault. */
export function who(run: Run, place: number): string {
  const lane = run.steps.lane[place]!;
  if (lane >= 0) return laneName(run, lane);
  return `fault ${label(run.page.faults[run.steps.what[place]!]?.id ?? "?")}`;
}

/** Starts a sentence with a capital letter, unless the first word is the name of a node or client. */
export function sentence({ page }: Run, words: string): string {
  const [first = ""] = words.split(/[ '’#]/, 1);
  return page.lanes.some(({ name }) => name === first) ? words : words.slice(0, 1).toUpperCase() + words.slice(1);
}

export function stepNumber(run: Run, place: number): string {
  return count(run.steps.first + place);
}

/** `receives from n2: vote: term 3, granted` */
export function causeWords(run: Run, place: number, most = 160): string {
  const { steps, texts, page } = run;
  const cause = steps.cause[place]! as Cause;
  const says = shown(texts.get(steps.says[place]!), most);
  const from = steps.by[place]! >= 0 ? ` from ${laneName(run, steps.lane[steps.by[place]!]!)}` : "";
  switch (cause) {
    case Cause.Boot:
      return isFirst(run, place) ? CAUSES[cause] : "restarts";
    case Cause.Message:
      return `${CAUSES[cause]}${from || " from a step that is not shown"}: ${withKind(kindName(run, steps.what[place]!), says)}`;
    case Cause.Request:
    case Cause.Answer:
      return `${CAUSES[cause]}${from}${says && `: ${says}`}`;
    case Cause.Strikes:
    case Cause.Heals:
    case Cause.Idle:
      return `${CAUSES[cause]}: ${shown(page.faults[steps.what[place]!]?.words ?? texts.get(steps.says[place]!), most)}`;
    default:
      return `${CAUSES[cause]}${says && `: ${says}`}`;
  }
}

/** Whether this is the first step of its node in the whole run. */
function isFirst({ steps }: Run, place: number): boolean {
  return steps.first <= 1 && steps.ofLane[steps.lane[place]!]?.[0] === place;
}

/** The text of a message, with its kind in front unless the text starts with it. */
function withKind(kind: string, says: string): string {
  return says === "" || says.startsWith(kind) ? says || kind : `${kind} ${says}`;
}

export function effectWords(run: Run, effect: number, most = 160): string {
  const { steps, texts } = run;
  const is = steps.effect[effect]! as Effect;
  const to = steps.to[effect]! >= 0 ? ` to ${laneName(run, steps.to[effect]!)}` : is === Effect.Send ? " to all" : "";
  const says = shown(texts.get(steps.effectSays[effect]!), most);
  const verb = EFFECTS[is] + to;
  return says === "" ? verb : `${verb}: ${says}`;
}

/** All effects of a step on one line. */
export function effectsLine(run: Run, place: number): string {
  const { steps } = run;
  const found = [];
  const [from, until] = [steps.effects[place]!, steps.effects[place + 1]!];
  for (let effect = from; effect < Math.min(until, from + 6); effect++) found.push(effectWords(run, effect, 90));
  if (until - from > 6) found.push(`and ${until - from - 6} more`);
  return found.join("  ·  ");
}

export function kindName(run: Run, kind: number): string {
  return label(run.messages.kinds[kind] ?? "message", 32);
}

export function stepTip(run: Run, place: number): string[] {
  return [
    `${who(run, place)} ${causeWords(run, place, 120)}`,
    `step ${stepNumber(run, place)}, at ${exactly(run.steps.at[place]!)}`,
    shown(effectsLine(run, place), 200),
  ].filter((line) => line !== "");
}

export function messageTip(run: Run, message: number): string[] {
  const { messages, steps, texts } = run;
  const [sent, ended] = [messages.sent[message]!, messages.ended[message]!];
  const fate = messages.receiver[message]! >= 0 ? "arrived" : `lost (${label(messages.why[message]!)})`;
  const from = laneName(run, steps.lane[messages.sender[message]!]!);
  return [
    `${kindName(run, messages.kind[message]!)}  ${from} → ${laneName(run, messages.to[message]!)}`,
    `sent at ${exactly(sent)}, ${fate} at ${exactly(ended)}, after ${span(ended - sent)}`,
    shown(texts.get(messages.text[message]!), 200),
  ].filter((line) => line !== "");
}

export function operationTip(run: Run, i: number): string[] {
  const { operations: ops, texts } = run;
  const took = ops.returned[i] ? `took ${span(ops.end[i]! - ops.call[i]!)}` : "no reply arrived";
  return [
    `${laneName(run, ops.lane[i]!)}  ${shown(texts.get(ops.op[i]!), 120)}`,
    `${ENDINGS[ops.ending[i]!]}: ${shown(texts.get(ops.reply[i]!), 120) || "no reply"}`,
    `called at ${exactly(ops.call[i]!)}, ${took}`,
    ops.point[i]! >= 0 ? `took effect at ${exactly(ops.point[i]!)} in an order that explains all replies` : "",
    run.blamed.has(i) ? "in conflict: no order explains these operations" : "",
  ].filter((line) => line !== "");
}

const ENDINGS = ["succeeded", "failed", "outcome unknown"];
