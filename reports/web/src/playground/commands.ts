// The command lines of the four views. The engine chooses the parts that depend on the scenario.

import type { Checked, Command, Rival } from "./format";
import type { State } from "./state";

/** The names under which commands find the text of the editor, the failure that was found in it, and its control run. */
export const SCENARIO = "scenario.toml";
export const FAILURE = "failure.toml";
export const CONTROL = "without-bug.toml";
export const REPORT = "--report report.html";

/** The file that takes the place of the editor's text, with its name. */
export function pinnedFile({ failure, isControl }: State): [name: string, text: string] | null {
  return failure === "" ? null : [isControl ? CONTROL : FAILURE, failure];
}

/** A word as a shell takes it. */
export function quoted(word: string): string {
  return /^[\w./:@=+,%-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function option(name: string, value: string): string {
  return value.trim() === "" ? "" : ` --${name} ${quoted(value.trim())}`;
}

/** The number of seeds in a value of `--seeds`; NaN if it has another form. */
export function seedCount(seeds: string): number {
  const [first = NaN, end] = seeds.split("..").map((part) => parseInt(part));
  return end === undefined ? first : end - first;
}

/** A protocol or variant that can be watched, and the arguments that choose it. */
export type Side = [name: string, words: string];

/** The contenders of the scenario, and then its rival. */
export function sidesOf(state: State, checked: Checked): Side[] {
  const rival = checked.choices?.rivals.find(({ name }) => name === state.rival);

  return rival === undefined || rival.file === "" ? checked.contenders : [...checked.contenders, [rival.name, rival.file]];
}

export function sideOf(state: State, checked: Checked): Side | undefined {
  const sides = sidesOf(state, checked);
  return sides.find(([, words]) => words === state.side) ?? sides[0];
}

export function rivalOf(state: State, checked: Checked): Rival | undefined {
  const rivals = checked.choices?.rivals ?? [];
  return rivals.find(({ name }) => name === state.rival) ?? rivals[0];
}

/** The bug to plant in one side. A failure has its own, and a rival has none. */
export function bugOfSide(state: State, checked: Checked): string {
  const isRival = checked.contenders.every((own) => own !== sideOf(state, checked));
  return state.failure !== "" || isRival ? "" : state.bug;
}

/** The command that gives the scenario of the run to watch. */
export function playLine(state: State, checked: Checked): string {
  return `play ${sideOf(state, checked)![1]}${state.failure === "" ? option("seed", state.seed) : ""}`;
}

/** The command of the view for many seeds. There is none for one run, and for a scenario with errors. */
export function commandOf(state: State, checked: Checked): Command | undefined {
  if (state.view === "compare") return rivalOf(state, checked)?.compare;
  if (state.failure !== "" || state.view === "watch") return undefined;
  if (state.view === "find") return checked.choices?.search;
  return state.seed === "" ? checked.choices?.run : undefined;
}

/** The command line that gives the result of Run, Find a bug or Compare. */
export function resultLine(state: State, checked: Checked): string {
  if (state.command !== "") return state.command;

  const command = commandOf(state, checked);
  // A failure has its bug, but the standard scenario of a comparison does not.
  const isStandard = state.view === "compare" && rivalOf(state, checked)?.is_standard === true;
  const bug = state.failure === "" || isStandard ? option("bug", state.bug) : "";

  if (command !== undefined) return `${command.line}${option("seeds", state.seeds || command.seeds)}${bug} ${REPORT}`;
  if (state.failure !== "") return `replay ${pinnedFile(state)![0]} ${REPORT}`;
  // Each command describes the errors of a scenario.
  if (checked.choices === null) return `run ${SCENARIO}`;
  if (state.view === "compare") return `compare ${SCENARIO} ${REPORT}`;
  return `replay ${sideOf(state, checked)![1]}${option("seed", state.seed)}${option("bug", bugOfSide(state, checked))} ${REPORT}`;
}
