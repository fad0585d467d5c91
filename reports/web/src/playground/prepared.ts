// Turns the state of the page into what the engine needs: texts, files, and the choice of the live page.

import { type Choice, compute } from "../play/engine";
import { bugOfSide, pinnedFile, playLine, SCENARIO } from "./commands";
import { ask, check, textOf } from "./engine";
import type { Files } from "./files";
import type { Checked, Request } from "./format";
import type { Library } from "./library";
import { hasClicks, type State } from "./state";

/** The scenario of a state. */
export interface Prepared {
  /** The text for the editor. */
  text: string;
  /** What commands can read. */
  files: Request["files"];
  /** The description of the failure, or else of the text. */
  checked: Checked;
}

/** The scenario without what the user has done to the cluster. The live page adds this. */
export async function beforeClicks(state: State, library: Library, files: Files, signal: AbortSignal): Promise<Prepared> {
  return prepare(library.text(state.source), state, files, signal);
}

/** The scenario with the user's faults and requests as lines of its text. */
export async function afterClicks(state: State, before: Prepared, files: Files, signal: AbortSignal): Promise<Prepared> {
  if (!hasClicks(state) || before.checked.choices === null) return before;

  // Commands plant the bug themselves.
  const choice = { ...(await liveChoice(state, before, signal)), bugs: [] };
  const { scenario } = await compute(choice, signal, 0);
  return state.failure === "" ? prepare(scenario, state, files, signal) : prepare(before.text, { ...state, failure: scenario }, files, signal);
}

async function prepare(text: string, state: State, all: Files, signal: AbortSignal): Promise<Prepared> {
  const pinned = pinnedFile(state);
  const files = all.forEngine(text, pinned);

  return { text, files, checked: await check(pinned?.[0] ?? SCENARIO, files, signal) };
}

/** The run to watch. Throws an error with the message of the command `play` if there is none. */
export async function liveChoice(state: State, { files, checked }: Prepared, signal: AbortSignal): Promise<Choice> {
  const { source, clicks } = state;
  const bug = bugOfSide(state, checked);
  const choice: Choice = { scenario: "", lesson: null, next: false, seed: null, bugs: bug === "" ? [] : [bug], ...clicks };

  const isOwnRun = state.failure === "" && ["", checked.first_seed].includes(state.seed) && ["", SCENARIO].includes(state.side);
  if (source.kind === "lesson" && isOwnRun) return { ...choice, lesson: source.name, next: source.next };

  let error = "";
  const line = checked.choices === null ? `play ${SCENARIO}` : playLine(state, checked);
  await ask({ kind: "command", text: line, files }, (event) => {
    if (event.event === "watch") choice.scenario = event.scenario;
    if (event.event === "note") error += textOf(event.body);
  }, signal);

  if (choice.scenario === "") throw new Error(error);
  return choice;
}
