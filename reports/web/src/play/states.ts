// What each node has in memory. Lists, such as logs, are rows of cells; stores are keys with their values.

import { make } from "../page/dom";
import { count, counted, label, shown, span } from "../page/words";
import { diskAt } from "../run/model/disks";
import { lifeAt } from "../run/model/lives";
import { isCrowd } from "../run/model/replicas";
import { laneTitle } from "../run/panes/names";
import { parts } from "../run/panes/state";
import type { Session } from "./session";
import { isDebugText, type Row, type Status } from "./statuses";
import type { View } from "./view";

/** The most characters of a state that are shown. */
const MOST = 900;

export function states(session: Session): { element: HTMLElement; render: (view: View) => void } {
  const { run } = session.scene;
  const rows = (isCrowd(run) ? [] : run.nodes).map((lane) => {
    const cells = make("td");
    return { cells, known: "", status: null as Status | null, element: make("tr", {}, make("th", { scope: "row" }, laneTitle(run, lane)), cells) };
  });
  const caption = make("caption", {}, "What each node has in memory");
  const element = make("table", { class: "states" }, caption, make("tbody", {}, ...rows.map((row) => row.element)));
  element.hidden = isCrowd(run);
  const render = (view: View) => {
    rows.forEach((row, i) => {
      const isDown = (lifeAt(view.run.lives, view.run.nodes[i]!, view.time)?.is ?? "down") === "down";
      const state = isDown ? "" : view.state(i);
      const status = isDown ? null : view.statuses.at(i, view.time);
      const writes = isDown ? "" : unsynced(view, view.run.nodes[i]!, status !== null);
      const expires = status?.expires ?? null;
      const left = expires === null ? "" : expires > view.time ? `${span(expires - view.time)} left` : "expired";
      const shows = [isDown, state, left, writes].join("\n");
      if (row.known === shows && row.status === status) return;
      [row.known, row.status] = [shows, status];
      const content = status !== null ? store(status, left) : state === "" ? [] : cells(state);
      row.cells.replaceChildren(...(content.length > 0 || writes !== "" ? content : [make("span", { class: "quiet" }, isDown ? "nothing, because it is down" : "nothing")]));
      if (writes !== "") row.cells.append(" ", make("span", { class: "unsynced" }, `not yet on disk: ${writes}`));
    });
  };
  return { element, render };
}

/** The words of a status, and a line for each group of its rows. `left` is the time that its lock has left. */
function store({ words, rows, more }: Status, left: string): HTMLElement[] {
  const groups = [...new Set(rows.map((row) => row.group))].map((group) => {
    const pairs = rows.filter((row) => row.group === group).map(pair);
    return make("span", { class: "store" }, make("span", { class: "quiet group" }, label(group)), ...pairs);
  });
  if (left !== "") groups[0]?.append(make("span", { class: "quiet" }, left));
  if (more > 0) groups.at(-1)!.append(make("span", { class: "quiet" }, `and ${count(more)} more`));
  const [text, ...lists] = cells(words);
  return [...(words === "" ? [] : [text!]), ...groups, ...lists];
}

function pair({ key, value, note, isWarning }: Row): HTMLElement {
  const made = make("span", { class: `pair${isWarning ? " warning" : ""}` }, make("bdi", { class: "key" }, label(key, 60)));
  if (value !== "") made.append(" ", make("bdi", { class: "value" }, label(value, 120)));
  if (note !== "") made.append(" ", make("span", { class: "quiet" }, `(${label(note, 60)})`));
  return made;
}

/** A structure with a single field, such as `Kv { values: {} }`, as this field alone. */
function plain(state: string): string {
  return state.replace(/\b[A-Z]\w* \{ (\w+): ([^{}]*|\{[^{}]*\}) \}/g, "$1 $2");
}

/** What a node has written since its start, and not synced yet. It loses this when it crashes. `isPlain`: without Rust's types. */
function unsynced({ run, place, time }: View, lane: number, isPlain: boolean): string {
  const disk = diskAt(run, lane, place, time);
  if (disk === null) return "";
  if (isPlain && disk.newest.some(isDebugText)) return counted(disk.unsynced, "write");

  const newest = disk.newest.map((text) => label(text, 40));
  const more = disk.unsynced - newest.length;

  return (more === 0 ? newest : [`${more} more`, ...newest]).join(", ");
}

/** The lists of a state as cells, and everything else as text. */
function cells(state: string): HTMLElement[] {
  const all = parts(shown(plain(state), MOST));
  const committed = Number(/^commit (\d+)$/.exec(all.find((part) => part.startsWith("commit ")) ?? "")?.[1] ?? 0);
  const lists: HTMLElement[] = [];
  const others: string[] = [];
  for (const part of all) {
    const [, name, items] = /^([^[]*)\[(.+)\]$/.exec(part) ?? [];
    const list = items === undefined ? [] : parts(items);
    if (list.length > 1 || /@\d/.test(items ?? "")) lists.push(row(name!.trim(), list, committed));
    else others.push(part);
  }
  return [make("span", { class: "words" }, others.join(", ")), ...lists];
}

function row(name: string, items: string[], committed: number): HTMLElement {
  return make("span", { class: "cells" }, make("span", { class: "quiet" }, name), ...items.map((item) => cell(item, committed)));
}

/** An entry such as `3@2(put x 1)`, which has index 3 and is of term 2, or any other text. */
function cell(item: string, committed: number): HTMLElement {
  const [, index, epoch, op] = /^(\d+)@(\d+)(?:\((.*)\))?$/.exec(item) ?? [];
  if (index === undefined) return make("span", { class: "cell" }, item);
  const isDone = Number(index) <= committed;
  const title = `${item}: ${isDone ? "committed, as far as this node knows" : "not committed, as far as this node knows"}`;
  const made = make("span", { class: `cell entry ${isDone ? "done" : ""}`, title }, op ?? "·", make("sub", {}, epoch!));
  made.style.setProperty("--epoch", `var(--hue-${Number(epoch) % 5})`);
  return made;
}
