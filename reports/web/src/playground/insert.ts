// Adds values to a TOML text, and leaves its comments, order and layout as they are.

import { type Part, partsOf } from "./outline";

/** The keys of a table, each with its value in TOML. */
export type Pairs = [key: string, value: string][];

/** The value at a path, as it is written. */
export function valueAt(text: string, path: string): string | undefined {
  const part = partsOf(text).find((part) => part.path === path);
  return part && text.slice(part.start, part.end);
}

/** The tables of a list, whether they are inline or have headings. */
export function tablesAt(text: string, path: string): Pairs[] {
  const parts = partsOf(text).filter((part) => part.path === path);
  const tables = parts.flatMap((part) => (part.kind === "list" ? part.children : [part]));

  return tables.map(({ children }) => children.map((child) => [child.path.slice(path.length + 1), text.slice(child.start, child.end)]));
}

/** Replaces a value, or adds it to the innermost table that the text has for it. */
export function withValue(text: string, path: string, value: string): string {
  const parts = partsOf(text);
  const old = parts.find((part) => part.path === path);
  if (old !== undefined) return text.slice(0, old.start) + value + text.slice(old.end);

  let table = parts[0]!;
  for (const part of parts) {
    if (path.startsWith(`${part.path}.`) && part.path.length > table.path.length) table = part;
  }

  const pair = `${table.path === "" ? path : path.slice(table.path.length + 1)} = ${value}`;
  return table.kind === "inline" ? append(text, table, pair) : insert(text, endOfLine(text, table.end), `\n${pair}`);
}

/** Adds a value to the end of a list, which the text need not have yet. */
export function withElement(text: string, path: string, value: string): string {
  const list = listAt(text, path);
  return list === undefined ? withValue(text, path, `[${value}]`) : append(text, list, value);
}

/** Adds a table to the end of a list, in the form that the list has. */
export function withTable(text: string, path: string, pairs: Pairs): string {
  const lines = pairs.map(([key, value]) => `${key} = ${value}`);
  const list = listAt(text, path);
  if (list !== undefined) return append(text, list, `{ ${lines.join(", ")} }`);

  return `${text}${text.endsWith("\n") ? "" : "\n"}\n[[${path}]]\n${lines.join("\n")}\n`;
}

function listAt(text: string, path: string): Part | undefined {
  return partsOf(text).find((part) => part.path === path && part.kind === "list");
}

/** Adds to a list or an inline table. */
function append(text: string, { start, end, children }: Part, added: string): string {
  const last = children.at(-1);
  const lastLine = text.lastIndexOf("\n", end - 1) + 1;
  const endsOnOwnLine = text.slice(lastLine, end - 1).trim() === "";
  const hasComma = last === undefined || /^\s*,/.test(text.slice(last.end, end));

  if (endsOnOwnLine && hasComma) {
    const indent = last === undefined ? "  " : /^[ \t]*/.exec(text.slice(text.lastIndexOf("\n", last.start) + 1))![0];
    return insert(text, lastLine, `${indent}${added},\n`);
  }
  return last === undefined ? insert(text, start + 1, added) : insert(text, last.end, `, ${added}`);
}

function endOfLine(text: string, place: number): number {
  return place + text.slice(place).search(/\r?\n|$/);
}

function insert(text: string, place: number, added: string): string {
  return text.slice(0, place) + added + text.slice(place);
}
