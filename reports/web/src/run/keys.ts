// The keyboard commands, and the list of them.

import type { Cursor } from "./cursor";
import { alongLane, toFault, toLeader, toPast, toSearch, toViolation } from "./jumps";
import { type Help, helpDialog, isTyped } from "../page/help";
import { togglePast } from "./panes/toolbar";

const HELP: [string, string][] = [
  ["← →", "previous or next step; with Shift, ten steps"],
  ["[ ]", "previous or next step of the same node or client"],
  ["s", "next of the key steps at the top of the report; with Shift, the previous one"],
  ["v", "go to the first violation and zoom in on it"],
  ["f", "next fault; with Shift, the previous one"],
  ["l", "next change of leader; with Shift, the previous one"],
  ["Enter", "pin the step at the cursor (in the list or in a drawing)"],
  ["c", "highlight the causal past of the pinned step"],
  ["z", "zoom to the events that led to the pinned step"],
  ["+ −", "zoom in or out at the cursor"],
  ["0", "show the whole run"],
  ["a d", "move the window to the left or right"],
  ["/", "search; Enter goes to the next match, Shift+Enter to the previous one"],
  ["Esc", "close this list, unpin the step, or leave the search"],
  ["? h", "show this list"],
];

/** The actions that depend on the form of the page. */
interface Actions {
  step: (by: number) => void;
  moment: (by: 1 | -1) => void;
  help: () => void;
}

export function runHelp(more: typeof HELP = []): Help {
  return helpDialog(
    [...more, ...HELP],
    "In the drawings: Ctrl or ⌘ with the mouse wheel zooms, dragging moves the window, a double click zooms in, and a click moves the cursor.",
  );
}

export function listenToKeys(cursor: Cursor, actions: Actions): void {
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const target = event.target as HTMLElement;
    if (event.key === "Escape") return escape(cursor, target);
    if (isTyped(target) || (document.querySelector("dialog[open]") !== null && !"?h".includes(event.key))) return;
    if (event.key === "Enter" && !target.matches("canvas, .list, .sequence .scroll")) return;
    const act = action(cursor, actions, event);
    if (act === undefined) return;
    event.preventDefault();
    act();
  });
}

function action(cursor: Cursor, { step, moment, help }: Actions, event: KeyboardEvent): (() => void) | undefined {
  const { place } = cursor.view;
  const many = event.shiftKey ? 10 : 1;
  switch (event.key) {
    case "ArrowLeft": return () => step(-many);
    case "ArrowRight": return () => step(many);
    case "[": return () => alongLane(cursor, -1);
    case "]": return () => alongLane(cursor, 1);
    case "s": return () => moment(1);
    case "S": return () => moment(-1);
    case "v": return () => toViolation(cursor);
    case "f": return () => toFault(cursor, 1);
    case "F": return () => toFault(cursor, -1);
    case "l": return () => toLeader(cursor, 1);
    case "L": return () => toLeader(cursor, -1);
    case "c": return () => togglePast(cursor);
    case "z": return () => toPast(cursor);
    case "a": return () => cursor.pan(-0.25);
    case "d": return () => cursor.pan(0.25);
    case "+":
    case "=": return () => cursor.zoom(0.5);
    case "-":
    case "_": return () => cursor.zoom(2);
    case "0": return () => cursor.show(0, cursor.run.end);
    case "Enter": return () => cursor.pin(place);
    case "/": return toSearch;
    case "?":
    case "h": return help;
    default: return undefined;
  }
}

function escape(cursor: Cursor, target: HTMLElement): void {
  if (document.querySelector("dialog[open]") !== null) return;
  if (isTyped(target)) return target.blur();
  cursor.set({ pinned: -1, past: false });
}
