// The state of every node at the cursor.

import { epochName, wordingOf } from "../model/wording";
import type { Cursor } from "../cursor";
import { laneTitle } from "./names";
import { diskAt, type DiskState } from "../model/disks";
import { lifeAfter } from "../model/lives";
import { upperBound } from "../model/search";
import { make, section } from "../../page/dom";
import { count, counted, exactly, shown, span } from "../../page/words";

/** Maximum length of a state, in characters. */
const MOST = 700;

export function state(cursor: Cursor): HTMLElement {
  const part = section(
    "state",
    "State at the cursor",
    "The role and the state of each node at the time of the cursor. The latest changes are bold and underlined. After a crash, a node has lost its memory, but keeps the records that it had written and synced to disk.",
  );
  const body = make("tbody");
  const heads = ["Node", "Role", "State", "On disk", "Not yet on disk"];
  const head = make("tr", {}, ...heads.map((name) => make("th", { scope: "col" }, name)));
  const when = make("span", { class: "quiet" });
  const table = make("table", {}, make("caption", {}, "Nodes ", when), make("thead", {}, head), body);
  part.append(make("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "State of the nodes" }, table));
  const render = () => {
    when.textContent = `at ${exactly(cursor.view.time)}`;
    body.replaceChildren(...cursor.run.nodes.map((lane) => row(cursor, lane)));
  };
  cursor.listen((_, changed) => {
    if (changed.has("time") || changed.has("place")) render();
  });
  render();
  return part;
}

function row(cursor: Cursor, lane: number): HTMLTableRowElement {
  const { steps } = cursor.run;
  const { place } = cursor.view;
  const name = make("th", { scope: "row" }, laneTitle(cursor.run, lane));
  const here = steps.lane[place] === lane;
  if (here) name.append(make("span", { class: "here" }, " ◂ this step"));

  const disk = diskAt(cursor.run, lane, place, cursor.view.time);
  const cells = [is(cursor, lane), shows(cursor, lane), [disk === null ? "–" : counted(disk.records, "record")], unsynced(disk)];
  return make("tr", here ? { class: "now" } : {}, name, ...cells.map((cell) => make("td", {}, ...cell)));
}

function is(cursor: Cursor, lane: number): (Node | string)[] {
  const life = lifeAfter(cursor.run, lane, cursor.view.place, cursor.view.time);
  if (life === null || life.is === "down") return [make("span", { class: "tag down" }, "down")];
  const epoch = life.role === "follower" ? [] : [make("span", { class: "quiet" }, epochName(cursor.run, life.epoch, " "))];
  const tag = make("span", { class: `tag ${life.role}` }, wordingOf(cursor.run)[life.role]);
  const paused = life.is === "paused" ? [make("span", { class: "tag paused" }, "paused")] : [];
  return [tag, ...paused, ...epoch];
}

/** The state that the node shows, with the latest changes marked. */
function shows(cursor: Cursor, lane: number): (Node | string)[] {
  const { steps, texts } = cursor.run;
  const { place, time } = cursor.view;
  const life = lifeAfter(cursor.run, lane, place, time);
  if (life?.is === "down") return [make("span", { class: "quiet" }, "none, because it is down")];
  const own = steps.ofLane[lane]!;
  const found: number[] = [];
  for (let i = upperBound(own, place) - 1; i >= 0 && found.length < 2; i--) if (steps.state[own[i]!]! > 0) found.push(own[i]!);
  const [last, before] = found;
  const isLeftOut = place >= steps.words[1] || (last === undefined && steps.words[0] > 0);
  if (isLeftOut) return [make("span", { class: "quiet" }, "left out to keep the report small")];
  if (last === undefined) return [make("span", { class: "quiet" }, "none yet")];
  const now = parts(shown(texts.get(steps.state[last]!), MOST));
  const then = new Set(before === undefined ? [] : parts(shown(texts.get(steps.state[before]!), MOST)));
  const words = now.map((part) => (before === undefined || then.has(part) ? part : make("mark", {}, part)));
  const joined = words.flatMap((word, i) => (i === 0 ? [word] : [", ", word]));
  const ago = time - steps.at[last]!;
  return [...joined, make("span", { class: "quiet" }, ago === 0 ? " now" : ` ${span(ago)} ago`)];
}

/** Cuts a state at the commas that are not inside brackets. */
export function parts(text: string): string[] {
  const found: string[] = [];
  let depth = 0;
  let from = 0;
  for (let i = 0; i < text.length; i++) {
    const c = text[i]!;
    if ("([{".includes(c)) depth++;
    else if (")]}".includes(c)) depth--;
    else if (c === "," && text[i + 1] === " " && depth <= 0) {
      found.push(text.slice(from, i));
      from = i + 2;
    }
  }
  return [...found, text.slice(from)];
}

function unsynced(disk: DiskState | null): Node[] {
  if (disk === null || disk.unsynced === 0) return [];

  const tag = make("span", { class: "tag warn" }, `${count(disk.unsynced)} not synced`);
  const writes = disk.newest.map((text) => make("li", {}, shown(text, 100)));

  return [tag, make("ol", { class: "writes" }, ...writes)];
}
