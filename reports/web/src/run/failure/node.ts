// A node before and after a step: a table of what changed, and a line with the rest.

import { foreign, make, quoted } from "../../page/dom";
import { counted } from "../../page/words";
import type { Run } from "../model/run";
import { laneTitle } from "../panes/names";
import type { Disk, Field, NodeChange } from "./format";

const MOST_LETTERS = 700;

/** `number` is the number of the step in the story. */
export function nodeChange(run: Run, { lane, fields, disk }: NodeChange, number: number): HTMLElement {
  const onDisk = disk === null ? [] : diskFields(disk.before, disk.after);
  const changed = [...fields, ...onDisk].filter(({ before, after }) => before !== after);

  const isKept = ({ before, after }: Field) => before === after && after !== "";
  const kept = fields.filter(isKept).map(({ name, after }) => `${name} ${after}`.trim());

  return make(
    "div",
    { class: "change" },
    make("h2", {}, laneTitle(run, lane), ` in step ${number}`),
    changed.length === 0 ? null : table(changed),
    kept.length === 0 ? null : line("unchanged", kept.join("; ")),
    ...onDisk.filter(isKept).map(({ name, after }) => line(name, after)),
  );
}

function diskFields(before: Disk, after: Disk): Field[] {
  return [
    { name: "on disk", before: stored(before), after: stored(after) },
    { name: "not synced", before: before.unsynced.join("; "), after: after.unsynced.join("; ") },
  ];
}

function stored({ records, newest }: Disk): string {
  if (newest.length === 0) return counted(records, "record");

  const older = records > newest.length ? [counted(records - newest.length, "older record")] : [];
  return [...older, ...newest].join("; ");
}

function table(fields: Field[]): HTMLElement {
  const heads = ["before", "after"].map((name) => make("th", { scope: "col" }, name));
  const value = (text: string) => make("td", {}, quoted(text || "–", MOST_LETTERS));

  const rows = fields.map(({ name, before, after }) => {
    const head = name === "" ? make("td") : make("th", { scope: "row" }, foreign(name));
    return make("tr", {}, head, value(before), value(after));
  });

  return make("table", {}, make("thead", {}, make("tr", {}, make("td"), ...heads)), make("tbody", {}, ...rows));
}

function line(name: string, text: string): HTMLElement {
  return make("p", {}, make("span", { class: "quiet" }, `${name}: `), quoted(text, MOST_LETTERS));
}
