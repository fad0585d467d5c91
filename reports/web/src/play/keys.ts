// The keyboard commands, and the list of them.

import { type Help, helpDialog, isTyped } from "../page/help";
import { step } from "./controls";
import { type Menu, openLinks, openMessages, toggle, type Verb } from "./menu";
import type { Stage } from "./stage";
import type { Session } from "./session";
import { toNextEvent } from "./sentences";

const HELP: [string, string][] = [
  ["space", "play or pause"],
  ["← →", "previous or next step"],
  ["e", "next event"],
  ["− +", "slower or faster"],
  ["1 … 9", "choose a node or, after the last node, a client; then:"],
  ["c", "crash it, or restart it"],
  ["w", "crash it so that it loses its disk"],
  ["p", "pause it, or let it continue"],
  ["i", "cut it off from all others, or reconnect it"],
  ["b", "make it Byzantine, if the protocol has Byzantine faults"],
  ["l", "open its links, to cut them or to slow them down"],
  ["m", "choose a message in flight, to lose it or to delay it"],
  ["a", "send a request as a client"],
  ["n", "run again with the next seed"],
  ["u r", "undo or redo"],
  ["Esc", "close the menu or this list"],
  ["? h", "show this list"],
];

export function playHelp(): Help {
  return helpDialog(HELP, "With the mouse: click a node, a client, a link or a message, draw a line across links to cut them, or drag the time axis.");
}

export function listenToKeys(session: Session, menu: Menu, cluster: Stage, ask: () => void, help: () => void): void {
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || cluster.element.closest("[hidden]") !== null) return;
    const target = event.target as HTMLElement;
    if (isTyped(target) || (document.querySelector("dialog[open]") !== null && !"?h".includes(event.key))) return;
    if (event.key === " " && target.matches("button, summary")) return;
    const act = action(session, menu, cluster, event.key, ask, help);
    if (act === undefined) return;
    event.preventDefault();
    act();
  }, { signal: session.signal });
}

function action(session: Session, menu: Menu, cluster: Stage, key: string, ask: () => void, help: () => void): (() => void) | undefined {
  const chosen = document.activeElement?.closest<SVGGElement>("[data-node]");
  const isNode = chosen?.matches(".node") === true;
  const onNode = (verb: Verb) => (chosen ? () => toggle(session, verb, Number(chosen.dataset.node)) : undefined);
  if (/^[1-9]$/.test(key)) return () => document.querySelector<SVGGElement>(`[data-node="${Number(key) - 1}"]`)?.focus();
  switch (key) {
    case " ": return () => session.play(!session.isPlaying);
    case "ArrowLeft": return () => step(session, -1);
    case "ArrowRight": return () => step(session, 1);
    case "e": return () => toNextEvent(session);
    case "-": return () => session.pace(-1);
    case "+":
    case "=": return () => session.pace(1);
    case "c": return onNode("crash");
    case "w": return isNode ? onNode("wipe") : undefined;
    case "p": return onNode("pause");
    case "i": return onNode("isolate");
    case "b": return isNode && session.scene.lies.length > 0 ? onNode("lie") : undefined;
    case "l": return chosen && isNode ? () => openLinks(session, menu, Number(chosen.dataset.node), chosen) : undefined;
    case "m": return () => openMessages(session, menu, cluster.messages(), cluster.element);
    case "a": return session.scene.requests.length > 0 ? ask : undefined;
    case "n": return () => void nextSeed(session);
    case "u": return () => void session.undo();
    case "r": return () => void session.redo();
    case "Escape": return menu.close;
    case "?":
    case "h": return help;
    default: return undefined;
  }
}

/** Another seed gives another run from the start. */
async function nextSeed(session: Session): Promise<void> {
  if (await session.change({ seed: Number(session.scene.run.page.head.seed) + 1 })) session.goTo(0);
}
