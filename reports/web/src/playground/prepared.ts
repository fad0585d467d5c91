// Turns the state of the page into what the engine needs: texts, files, and the choice of the live page.

import { type Choice, compute } from "../play/engine";
import { withActs, withBug } from "./additions";
import { bugOfSide, pinnedFile, playLine, quoted, SCENARIO } from "./commands";
import { ask, check, textOf } from "./engine";
import type { Files } from "./files";
import type { Checked, Request } from "./format";
import type { Library } from "./library";
import { hasClicks, type State } from "./state";

const WRITTEN_OUT = `# Your changes would give another run in the original text, so this is the run that you watch.
# Undo them in Watch to get the original text back.
`;

/** The scenario of a state. */
export interface Prepared {
  /** The text for the editor. */
  text: string;
  /** The file of the failure, if there is one. */
  pinned: ReturnType<typeof pinnedFile>;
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
  const { scenario, last_id } = await compute(choice, signal, 0);
  if (state.failure !== "") return prepare(before.text, { ...state, failure: scenario }, files, signal);

  // The text must give the run that the user watches. It does not if a variant has its own faults, for example.
  const added = await prepare(withActs(before.text, choice.acts, scenario, last_id), state, files, signal);
  const isSameRun = added.checked.choices !== null && (await written(playLine(state, added.checked), added, signal)) === scenario;
  return isSameRun ? added : prepare(WRITTEN_OUT + scenario, state, files, signal);
}

/** The text with the bug that the user has planted, for a file that gives the same results without the page. */
export async function withPlantedBug(text: string, bug: string, files: Files): Promise<string> {
  if (bug === "") return text;

  const engineFiles = files.forEngine(text, null);
  for (const [, side] of (await check(SCENARIO, engineFiles)).contenders) {
    // A protocol refuses the bug of another one.
    const scenario = await written(`play ${side} --bug ${quoted(bug)}`, { files: engineFiles }).catch(() => "");
    text = withBug(text, bug, scenario);
  }
  return text;
}

async function prepare(text: string, state: State, all: Files, signal: AbortSignal): Promise<Prepared> {
  const pinned = pinnedFile(state);
  const files = all.forEngine(text, pinned);

  return { text, pinned, files, checked: await check(pinned?.[0] ?? SCENARIO, files, signal) };
}

/** The run to watch. Throws an error with the message of the command `play` if there is none. */
export async function liveChoice(state: State, prepared: Prepared, signal: AbortSignal): Promise<Choice> {
  const { checked } = prepared;
  const { source, clicks } = state;
  const bug = bugOfSide(state, checked);
  const choice: Choice = { scenario: "", lesson: null, next: false, seed: null, bugs: bug === "" ? [] : [bug], ...clicks };

  const isOwnRun = state.failure === "" && ["", checked.first_seed].includes(state.seed) && ["", SCENARIO].includes(state.side);
  if (source.kind === "lesson" && isOwnRun) return { ...choice, lesson: source.name, next: source.next };

  const line = checked.choices === null ? `play ${SCENARIO}` : playLine(state, checked);
  return { ...choice, scenario: await written(line, prepared, signal) };
}

/** The scenario of one run, as a `play` command writes it. Throws an error with the message of the command. */
async function written(line: string, { files }: Pick<Prepared, "files">, signal?: AbortSignal): Promise<string> {
  let [scenario, error] = ["", ""];
  await ask({ kind: "command", text: line, files }, (event) => {
    if (event.event === "watch") scenario = event.scenario;
    if (event.event === "note") error += textOf(event.body);
  }, signal);

  if (scenario === "") throw new Error(error);
  return scenario;
}
