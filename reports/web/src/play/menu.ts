// What the user can do to nodes, to clients, to links and to single messages: the menus, and the pointer on the cluster.

import { button, make } from "../page/dom";
import { label } from "../page/words";
import { kindName, laneName } from "../run/describe";
import { lifeAt } from "../run/model/lives";
import { type Act, addressOf, type Deed, lasts } from "./acts";
import { link } from "./moment";
import { crosses } from "./places";
import type { Session } from "./session";
import type { Stage } from "./stage";

export type Verb = "crash" | "wipe" | "pause" | "isolate" | "lie";

/** How much longer messages take when the user slows them down. */
const SLOWER = "100ms";
/** By how much a single message is late, and how long after it a copy arrives. */
const LATER = "50ms";

/** The act that lasts at this moment and that is a deed like this one. */
function lasting(session: Session, deed: Deed): Act | undefined {
  const key = ({ verb, ...about }: Deed | Act) => JSON.stringify([verb, "nodes" in about ? about.nodes : "sides" in about ? about.sides : null]);
  const isNow = ({ at, until }: Act) => at <= session.time && session.time < (until ?? session.heal);
  return session.choice.acts.find((act) => lasts(act) && key(act) === key(deed) && isNow(act));
}

/** `node` is a lane, here and below: the clients follow the nodes. */
function deedOf(session: Session, verb: Verb, node: number): Deed {
  const { nodes } = session.scene.run;
  const address = addressOf(node, nodes.length);
  return verb === "isolate" ? { verb: "cut", sides: [[address], nodes.filter((i) => i !== node)] } : { verb, nodes: [address] };
}

/** Does something to a node or a client, or ends it. */
export function toggle(session: Session, verb: Verb, node: number): void {
  const { run } = session.scene;
  const isDown = lifeAt(run.lives, node, session.time)?.is === "down";
  const deeds: Verb[] = verb === "crash" ? ["crash", "wipe"] : [verb];
  const known = deeds.map((one) => lasting(session, deedOf(session, one, node))).find((act) => act !== undefined);
  if (known !== undefined) void session.end(known);
  else void session.act([verb === "crash" && isDown ? { verb: "restart", nodes: [addressOf(node, run.nodes.length)] } : deedOf(session, verb, node)]);
  session.play(true);
}

type Item = [words: string, act: () => void, key?: string];

export interface Menu {
  element: HTMLElement;
  open(title: string, items: Item[], x: number, y: number): void;
  close(): void;
}

export function menu(session: Session): Menu {
  const element = make("div", { class: "menu", role: "menu", hidden: "" });
  /** What had the focus before the menu. */
  let opener: Element | null = null;
  const close = () => {
    if (element.contains(document.activeElement) && (opener instanceof HTMLElement || opener instanceof SVGElement)) opener.focus({ preventScroll: true });
    element.hidden = true;
  };
  const open = (title: string, items: Item[], x: number, y: number) => {
    if (element.hidden) opener = document.activeElement;
    const buttons = items.map(([words, act, key]) => {
      const item = button(words, `${words}: ${title}`, () => {
        close();
        act();
      }, key);
      item.setAttribute("role", "menuitem");
      if (key !== undefined) item.setAttribute("aria-keyshortcuts", key);
      return item;
    });
    element.replaceChildren(make("strong", {}, title), ...buttons);
    element.hidden = false;
    element.style.left = `${Math.max(8, Math.min(innerWidth - element.offsetWidth - 8, x - element.offsetWidth / 2)) + scrollX}px`;
    element.style.top = `${Math.max(8, Math.min(y, innerHeight - element.offsetHeight - 8)) + scrollY}px`;
    buttons[0]?.focus();
  };
  element.addEventListener("keydown", (event) => {
    // The focus is here and not on the node, so the menu itself handles the keys that it shows.
    const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey;
    const chosen = [...element.querySelectorAll("button")].find((item) => item.getAttribute("aria-keyshortcuts") === event.key);
    if (isPlain && chosen !== undefined) {
      event.preventDefault();
      event.stopPropagation();
      chosen.click();
    }

    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    const items = [...element.querySelectorAll("button")];
    const place = items.indexOf(document.activeElement as HTMLButtonElement) + (event.key === "ArrowDown" ? 1 : -1);
    items.at(place % items.length)?.focus();
  });
  const closeOutside = (event: Event) => {
    if (!element.contains(event.target as Node)) close();
  };
  document.addEventListener("pointerdown", closeOutside, { signal: session.signal });
  return { element, open, close };
}

export function openNode(session: Session, { open }: Pick<Menu, "open">, node: number, x: number, y: number): void {
  const name = nameOf(session, node);
  const ways = () => open(`Byzantine behaviour of ${name}`, lieItems(session, node), x, y);
  open(name, nodeItems(session, node, ways), x, y);
}

/** The ways in which a node can lie. */
function lieItems(session: Session, node: number): Item[] {
  return session.scene.lies.map(([how, about]): Item => [label(about, 90), () => {
    void session.act([{ verb: "lie", nodes: [node], how }]);
    session.play(true);
  }]);
}

function nodeItems(session: Session, node: number, openLies: () => void): Item[] {
  const { run } = session.scene;
  const isDown = lifeAt(run.lives, node, session.time)?.is === "down";
  const item = (verb: Verb, begin: string, end: string, key: string): Item => {
    const isOn = lasting(session, deedOf(session, verb, node)) !== undefined;
    return [isOn ? end : begin, () => toggle(session, verb, node), key];
  };
  if (isDown) return [["Restart", () => toggle(session, "crash", node), "c"]];
  if (node >= run.nodes.length) {
    return [item("pause", "Pause", "Continue", "p"), item("crash", "Crash", "Restart", "c"), item("isolate", "Cut off from all nodes", "Reconnect", "i")];
  }
  const lies: Item[] = [["Make it Byzantine", () => toggle(session, "lie", node), "b"], ["Choose a Byzantine behaviour …", openLies]];
  return [
    item("crash", "Crash", "Restart", "c"),
    item("wipe", "Crash and lose the disk", "Restart", "w"),
    item("pause", "Pause", "Continue", "p"),
    item("isolate", "Cut off from all others", "Reconnect", "i"),
    ...(session.scene.lies.length > 0 ? lies : []),
  ];
}

function linkItems(session: Session, a: number, b: number): Item[] {
  const item = (deed: Deed, begin: string, end: string): Item => {
    const known = lasting(session, deed);
    return [known === undefined ? begin : end, () => {
      void (known === undefined ? session.act([deed]) : session.end(known));
      session.play(true);
    }];
  };
  return [
    item({ verb: "cut", sides: [[a], [b]] }, "Cut", "Reconnect"),
    item({ verb: "slow", sides: [[a], [b]], by: SLOWER }, `Slow down by ${SLOWER}`, "Back to full speed"),
  ];
}

function messageItems(session: Session, place: number): Item[] {
  const { messages, steps, nodes } = session.scene.run;
  const [sender, receiver] = [steps.lane[messages.sender[place]!]!, messages.to[place]!];
  const sent = messages.sent[place]!;
  let nth = 1;
  for (let i = place - 1; i >= 0 && messages.sent[i] === sent; i--) {
    if (messages.to[i] === receiver && steps.lane[messages.sender[i]!] === sender) nth++;
  }
  const one = { from: addressOf(sender, nodes.length), to: addressOf(receiver, nodes.length), nth };
  const act = (deed: Deed) => () => {
    void session.act([deed], sent);
    session.play(true);
  };
  return [
    ["Lose it", act({ verb: "lose", ...one })],
    [`Deliver it ${LATER} later`, act({ verb: "delay", ...one, by: LATER })],
    ["Deliver it twice", act({ verb: "repeat", ...one, by: LATER })],
  ];
}

function nameOf(session: Session, node: number): string {
  return laneName(session.scene.run, node);
}

/** `vote from n3 to n1` */
function messageName({ scene: { run } }: Session, place: number): string {
  const { messages, steps } = run;
  return `${kindName(run, messages.kind[place]!)} from ${laneName(run, steps.lane[messages.sender[place]!]!)} to ${laneName(run, messages.to[place]!)}`;
}

/** For the keyboard: the links of a node, each with its menu. */
export function openLinks(session: Session, menu: Menu, node: number, near: Element): void {
  const { left, bottom } = near.getBoundingClientRect();
  const others = session.scene.run.nodes.map((_, i) => i).filter((i) => i !== node);
  const items = others.map((other): Item => {
    const [a, b] = [Math.min(node, other), Math.max(node, other)];
    const title = `${nameOf(session, a)} and ${nameOf(session, b)}`;
    return [`To ${nameOf(session, other)}`, () => menu.open(title, linkItems(session, a, b), left, bottom)];
  });
  menu.open(`Links of ${nameOf(session, node)}`, items, left, bottom);
}

/** The most messages that a menu lists. */
const LISTED = 12;

/** For the keyboard: the messages on their way, each with its menu. */
export function openMessages(session: Session, menu: Menu, flights: number[], near: Element): void {
  session.play(false);
  const { left, top, width } = near.getBoundingClientRect();
  const [x, y] = [left + width / 2, top + 40];
  const items = flights.slice(0, LISTED).map((place): Item => {
    const title = messageName(session, place);
    return [title, () => menu.open(title, messageItems(session, place), x, y)];
  });
  menu.open(items.length > 0 ? "Messages in flight" : "No messages are in flight", items, x, y);
}

/** Opens the menus on a click, and cuts links under a line that the user draws. */
export function listenToStage(session: Session, { element, places, pairs, isDrawn, aim, messageAt }: Stage, { open }: Menu): void {
  const nodeOf = (event: Event) => (event.target as Element).closest<SVGGElement>("[data-node]");
  const name = (i: number) => nameOf(session, i);
  const chooseNode = (event: Event) => {
    const found = nodeOf(event);
    if (found === null) return;
    const { left, bottom, width } = found.querySelector(".disc, .box")!.getBoundingClientRect();
    openNode(session, { open }, Number(found.dataset.node), left + width / 2, bottom + 4);
  };
  element.addEventListener("click", chooseNode);
  element.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || nodeOf(event) === null) return;
    event.preventDefault();
    chooseNode(event);
  });
  let start: [number, number] | null = null;
  const point = (event: PointerEvent): [number, number] => {
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(element.getScreenCTM()!.inverse());
    return [x, y];
  };
  const crossed = (from: [number, number], to: [number, number]) => {
    const all = pairs.filter(([a, b]) => crosses([from, to], places[a]!, places[b]!));
    const drawn = all.filter(isDrawn);
    // A line through a whole ring is a partition, so it also cuts the links that are not drawn.
    return drawn.length > 1 ? all : drawn;
  };
  element.addEventListener("pointerdown", (event) => {
    if (nodeOf(event) !== null) return;
    const message = messageAt(...point(event));
    if (message !== null) {
      session.play(false);
      const title = messageName(session, message);
      // The click that follows must not close the menu.
      setTimeout(() => open(title, messageItems(session, message), event.clientX, event.clientY + 8));
      return;
    }
    start = point(event);
    element.setPointerCapture(event.pointerId);
  });
  element.addEventListener("pointermove", (event) => {
    if (start !== null) aim(new Set(crossed(start, point(event)).map(([a, b]) => link(a, b))));
  });
  element.addEventListener("pointerup", (event) => {
    if (start === null) return;
    const [from, to] = [start, point(event)];
    start = null;
    aim(new Set());
    if (Math.hypot(to[0] - from[0], to[1] - from[1]) > 6) return cut(session, crossed(from, to));
    // A click, not a line: the link under the pointer.
    const near = pairs.filter(isDrawn).find(([a, b]) => crossesNear(to, places[a]!, places[b]!));
    if (near !== undefined) open(near.map(name).join(" and "), linkItems(session, ...near), event.clientX, event.clientY + 8);
  });
  element.addEventListener("pointercancel", () => {
    start = null;
    aim(new Set());
  });
}

/** Whether a link passes a point within a few pixels. */
function crossesNear([x, y]: [number, number], a: { x: number; y: number }, b: { x: number; y: number }): boolean {
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const part = ((x - a.x) * dx + (y - a.y) * dy) / (dx * dx + dy * dy);
  return part > 0 && part < 1 && Math.hypot(x - a.x - part * dx, y - a.y - part * dy) < 7;
}

/** Cuts these links. If they separate the cluster into two sides, this is one partition. */
function cut(session: Session, pairs: [number, number][]): void {
  if (pairs.length === 0) return;
  const nodes = session.scene.run.nodes.map((_, i) => i);
  const isCut = new Set(pairs.map(([a, b]) => link(a, b)));
  const side = nodes.filter((i) => i === 0 || !isCut.has(link(0, i)));
  const other = nodes.filter((i) => !side.includes(i));
  const isWhole = side.length * other.length === pairs.length && pairs.every(([a, b]) => side.includes(a) !== side.includes(b));
  void session.act(isWhole ? [{ verb: "cut", sides: [side, other] }] : pairs.map(([a, b]): Deed => ({ verb: "cut", sides: [[a], [b]] })));
  session.play(true);
}
