// All that the user has chosen. The address of the page has this state, so links, reloads and Back keep it.

import type { Choice } from "../play/engine";
import { DAMAGED, pack, unpack } from "./link";

export const VIEWS = ["watch", "run", "find", "compare"] as const;
export type View = (typeof VIEWS)[number];

export type Source =
  | { kind: "lesson"; name: string; next: boolean }
  /** The free cluster of an algorithm. */
  | { kind: "cluster"; name: string }
  | { kind: "example"; name: string }
  | { kind: "own"; text: string };

/** What the user has done to the cluster while watching it. */
export type Clicks = Pick<Choice, "acts" | "without">;

/** Texts are empty if nothing is chosen. */
export interface State {
  view: View;
  source: Source;
  /** A scenario with one run, which was found in the source and has its planted bugs. It takes the place of the source. */
  failure: string;
  /** Whether `failure` is the control run instead: the same faults without the planted bugs. */
  isControl: boolean;
  clicks: Clicks;
  bug: string;
  /** One seed to watch or to run, or else the seeds to run. */
  seed: string;
  seeds: string;
  rival: string;
  /** The side of a comparison to watch or to run with one seed, as the arguments that choose it. */
  side: string;
  /** A command that the user has typed. Its result takes the place of the view's. */
  command: string;
}

export const NO_CLICKS: Clicks = { acts: [], without: [] };

/** The options that belong to one scenario. */
export const NO_OPTIONS = { failure: "", isControl: false, clicks: NO_CLICKS, bug: "", seed: "", seeds: "", rival: "", side: "" };

export const OPENING: State = { view: "watch", source: { kind: "cluster", name: "raft" }, command: "", ...NO_OPTIONS };

/** The most characters of an option in a link. */
const LONGEST = 200;

export function hasClicks({ clicks }: State): boolean {
  return clicks.acts.length + clicks.without.length > 0;
}

/** The changes that go back from a failure to its source. */
export function withoutFailure({ failure }: State): Partial<State> {
  return failure === "" ? {} : { failure: "", isControl: false, clicks: NO_CLICKS };
}

/** The part of the address from the `#` on. */
export async function addressOf(state: State): Promise<string> {
  const { source, view, failure, isControl, clicks, bug, seed, seeds, rival, side, command } = state;
  const parts = new URLSearchParams();

  if (source.kind === "own") parts.set("scenario", await pack(source.text));
  else parts.set(source.kind, source.name);
  if (source.kind === "lesson" && source.next) parts.set("next", "");

  // A link with a scenario and without a view opens the editor.
  if (view !== "watch" || source.kind === "own") parts.set("view", view);
  for (const [name, value] of Object.entries({ bug, seed, seeds, rival, side })) {
    if (value !== "") parts.set(name, value);
  }

  if (failure !== "") parts.set(isControl ? "control" : "failure", await pack(failure));
  if (command !== "") parts.set("command", await pack(command));
  if (hasClicks(state)) parts.set("clicks", await pack(JSON.stringify(clicks)));
  return `#${parts}`.replaceAll("%2F", "/");
}

/** Whether a link asks for the editor. */
export function opensEditor(hash: string): boolean {
  const parts = new URLSearchParams(hash.slice(1));
  return parts.has("edit") || parts.has("watch") || (parts.has("scenario") && !parts.has("view"));
}

/** Null if the address names no scenario. Throws an error with a message for the user if it is damaged. */
export async function stateIn(hash: string): Promise<State | null> {
  const parts = new URLSearchParams(hash.slice(1));
  const option = (name: string) => (parts.get(name) ?? "").slice(0, LONGEST);
  const packed = (name: string) => (parts.has(name) ? unpack(parts.get(name)!) : "");

  let source: Source;
  if (parts.has("scenario")) source = { kind: "own", text: await packed("scenario") };
  else if (parts.has("lesson")) source = { kind: "lesson", name: option("lesson"), next: parts.has("next") };
  else if (parts.has("cluster")) source = { kind: "cluster", name: option("cluster") };
  else if (parts.has("example")) source = { kind: "example", name: option("example") };
  else return null;

  return {
    view: VIEWS.find((view) => view === parts.get("view")) ?? "watch",
    source,
    failure: (await packed("failure")) || (await packed("control")),
    isControl: !parts.has("failure") && parts.has("control"),
    clicks: clicksIn(await packed("clicks")),
    bug: option("bug"),
    seed: option("seed"),
    seeds: option("seeds"),
    rival: option("rival"),
    side: option("side"),
    command: await packed("command"),
  };
}

/** The engine checks each click. */
function clicksIn(json: string): Clicks {
  if (json === "") return NO_CLICKS;

  try {
    const { acts, without } = JSON.parse(json);
    return { acts: [...acts], without: [...without] };
  } catch {
    throw new Error(DAMAGED);
  }
}
