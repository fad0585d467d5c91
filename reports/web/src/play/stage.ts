// The cluster: nodes with their roles and timers, the links between them, and the messages on their way.

import { type Run } from "../run/model/run";
import { epochName, wordingOf } from "../run/model/wording";
import { draw } from "../page/svg";
import { make } from "../page/dom";
import { givenName, laneName } from "../run/describe";
import { lifeAt } from "../run/model/lives";
import { isCrowd } from "../run/model/replicas";
import { type Clients, drawClients } from "./cards";
import { isChord, type Pair, pairsOf, successors } from "./links";
import { epochIn, link, votesIn } from "./moment";
import { across, CLIENTS, type Place, placesOf, WIDTH } from "./places";
import { grounds, siteOrder } from "./sites";
import type { Scene } from "./engine";
import { flying, type Flight, type View } from "./view";

export interface Stage {
  element: SVGSVGElement;
  places: Place[];
  pairs: Pair[];
  /** Whether the link of a pair is visible now. */
  isDrawn(pair: Pair): boolean;
  /** Marks links, as when the user draws a line across them. */
  aim(links: ReadonlySet<string>): void;
  /** The place of the message nearest to a point, if there is one. */
  messageAt(x: number, y: number): number | null;
  /** The places of all messages that are drawn. */
  messages(): number[];
  render(view: View): void;
}

/** Where the messages of a lane start and end. */
type Ends = (lane: number) => Place;

/** How near to a message a click must be. */
const REACH = 12;
/** With more clocks on their way than this, none is written. */
const CLOCKS = 12;

/** `scene` returns the run that is shown. Its nodes stay the same, but the user can add a client. */
export function stage(scene: () => Scene, name: string): Stage {
  const { run } = scene();
  const { ring } = run.page;
  const places = isCrowd(run) ? [] : placesOf(run.nodes.length, ring, siteOrder(run));
  const pairs = pairsOf(places.length, ring);
  const links = new Map(pairs.map(([a, b]) => [link(a, b), line(places[a]!, places[b]!, isChord([a, b], ring))]));
  const marks = draw("g");
  const flights = draw("g");
  const nodes = places.map((place, i) => node(place, laneName(run, run.nodes[i]!), i, run));
  const label = { role: "group", "aria-label": name };
  const cards = draw("g");
  const element = draw("svg", { class: ring === undefined ? "stage" : "stage ring", ...label }, ...grounds(run, places), ...links.values(), ...successors(places, ring, 7), marks, ...nodes.map((one) => one.element), cards, flights);
  let [clients, drawnFor]: [Clients | null, string] = [null, ""];
  const renderClients = (view: View) => {
    const roles = JSON.stringify(view.run.clients.map((lane) => view.statuses.role(lane)));
    if (clients === null || roles !== drawnFor) {
      [clients, drawnFor] = [drawClients(scene(), places), roles];
      cards.replaceChildren(clients.element);
      element.setAttribute("viewBox", `0 0 ${WIDTH} ${clients.height}`);
    }
    clients.render(view);
  };
  const ends: Ends = (lane) => places[lane] ?? clients?.places.get(lane) ?? CLIENTS;
  element.toggleAttribute("hidden", isCrowd(run));
  let shown: Flight[] = [];
  return {
    element,
    places,
    pairs,
    isDrawn: ([a, b]) => !links.get(link(a, b))!.matches(".chord:not(.cut)"),
    messageAt: (x, y) => {
      const far = (flight: Flight) => Math.hypot(x - placeOf(flight, ends)[0], y - placeOf(flight, ends)[1]);
      const nearest = shown.reduce<Flight | null>((best, flight) => (best === null || far(flight) < far(best) ? flight : best), null);
      return nearest !== null && far(nearest) <= REACH ? nearest.message : null;
    },
    messages: () => shown.map((flight) => flight.message),
    aim: (aimed) => links.forEach((drawn, name) => drawn.classList.toggle("aimed", aimed.has(name))),
    render: (view) => {
      marks.replaceChildren();
      for (const [a, b] of pairs) {
        const [there, back] = [view.cut.has(`${a}>${b}`), view.cut.has(`${b}>${a}`)];
        links.get(link(a, b))!.classList.toggle("cut", there || back);
        if (there || back) marks.append(draw("line", { class: "cut-mark", ...across(places[a]!, places[b]!, there, back, 8) }));
      }
      nodes.forEach((one, i) => one.render(view, i));
      renderClients(view);
      shown = flying(view);
      flights.replaceChildren(...shown.map((flight) => message(flight, ends)));
      const stamped = shown.filter((flight) => flight.clock !== "");
      if (stamped.length <= CLOCKS) flights.append(...stamped.map((flight) => clock(flight, ends)));
    },
  };
}

function line(a: Place, b: Place, isAcross: boolean): SVGLineElement {
  return draw("line", { class: isAcross ? "link chord" : "link", x1: a.x, y1: a.y, x2: b.x, y2: b.y });
}

function node({ x, y, r }: Place, name: string, i: number, run: Run) {
  const around = 2 * Math.PI * (r + 6);
  const disc = draw("circle", { class: "disc", cx: x, cy: y, r });
  // A candidate fills up with votes: it is full when it has a majority.
  const votes = draw("path", { class: "votes" });
  const timer = draw("circle", { class: "timer", cx: x, cy: y, r: r + 6, transform: `rotate(-90 ${x.toFixed(1)} ${y.toFixed(1)})` });
  const size = Math.min(15, r * 0.8);
  const title = draw("text", { class: "name", x, y: y + (r > 22 ? 1 : size / 3), style: `font-size: ${size.toFixed(1)}px` }, name);
  const epoch = draw("text", { class: "epoch", x, y: y + 14 });
  const side = x < WIDTH / 2 - 1 ? -1 : 1;
  const beside = { x: x + side * (r + 14), "text-anchor": side < 0 ? "end" : "start" };
  const given = givenName(run, run.nodes[i]!, 18);
  const called = draw("text", { class: "given", ...beside, y: y - 5 }, r > 18 ? given : "");
  const role = draw("text", { class: "role", ...beside, y: y + (given === "" ? 4 : 14) });
  const halo = draw("circle", { class: "halo", cx: x, cy: y, r: r + 11 });
  const element = draw("g", { class: "node", role: "button", tabindex: 0, "data-node": i, "aria-haspopup": "menu" }, halo, disc, votes, timer, title, epoch, called, role);
  const render = (view: View, lane: number) => {
    const life = lifeAt(view.run.lives, view.run.nodes[lane]!, view.time);
    const is = life === null ? "down" : life.is;
    const kind = is === "down" ? "down" : life!.role;
    element.setAttribute("class", `node ${kind} ${is === "paused" ? "paused" : ""}`);
    const full = kind === "candidate" ? votesIn(view.state(lane)) : 0;
    votes.setAttribute("d", full > 0 ? filled(x, y, r, full) : "");
    const age = is === "down" ? 0 : epochIn(view.state(lane)) || (life?.epoch ?? 0);
    element.style.setProperty("--epoch", `var(--hue-${age % 5})`);
    const words = is === "down" ? "crashed" : is === "paused" ? `paused${kind === "leader" ? ` ${wordingOf(run).leader}` : ""}` : kind === "follower" ? "" : wordingOf(run)[life?.role ?? "follower"];
    role.textContent = r > 18 && words !== given ? words : "";
    const number = age > 0 ? epochName(run, age) : "";
    // The disc has room for `term 12`, but not for `ballot 2.n1`.
    epoch.textContent = r <= 22 ? "" : number.length > 9 ? number.slice(number.indexOf(" ") + 1) : number;
    const waits = is === "up" && kind !== "leader" ? view.timer(lane) : null;
    const left = waits === null ? 0 : Math.min(1, Math.max(0, (waits.until - view.time) / (waits.until - waits.from)));
    timer.setAttribute("stroke-dasharray", `${(left * around).toFixed(1)} ${around.toFixed(1)}`);
    element.setAttribute("aria-label", [name, words === given ? "" : given, words || "follower", number].filter((part) => part !== "").join(", "));
  };
  return { element, render };
}

/** The lower part of a disc, up to this share of its height. */
function filled(x: number, y: number, r: number, share: number): string {
  const level = r * (1 - 2 * share);
  const half = Math.sqrt(Math.max(0, r * r - level * level));
  const [left, right, top] = [x - half, x + half, y + level].map((value) => value.toFixed(1));
  return share === 1 ? `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0` : `M${left} ${top}A${r} ${r} 0 ${share > 0.5 ? 1 : 0} 0 ${right} ${top}Z`;
}

function placeOf({ from, to, part, is }: Flight, ends: Ends): [x: number, y: number] {
  const [a, b] = [ends(from), ends(to)];
  const length = Math.max(1, Math.hypot(b.x - a.x, b.y - a.y));
  const [ux, uy] = [(b.x - a.x) / length, (b.y - a.y) / length];
  // A little to the right of the link, so that messages in both directions pass each other.
  const way = a.r + (length - a.r - b.r) * (is === "lost" ? part * 0.5 : part);
  return [a.x + ux * way - uy * 5, a.y + uy * way + ux * 5];
}

function message(flight: Flight, ends: Ends): SVGElement {
  const [x, y] = placeOf(flight, ends);
  const { is } = flight;
  if (is === "lost") return draw("path", { class: "lost", d: `M${(x - 4).toFixed(1)} ${(y - 4).toFixed(1)}l8 8m0 -8l-8 8` });
  return draw("circle", { class: `message ${is}`, cx: x, cy: y, r: 3.6 });
}

function clock(flight: Flight, ends: Ends): SVGElement {
  const [x, y] = placeOf(flight, ends);
  return draw("text", { class: "stamp", x, y: y - 8 }, flight.clock);
}

/** Which messages are on their way, in words. */
export function traffic(): { element: HTMLElement; render: (view: View) => void } {
  const element = make("p", { class: "traffic quiet" });
  const render = (view: View) => {
    element.hidden = isCrowd(view.run);
    const counts = new Map<string, number>();
    for (const { name } of flying(view)) counts.set(name, (counts.get(name) ?? 0) + 1);
    const words = [...counts].sort().map(([name, n]) => `${n} ${name}`);
    element.textContent = words.length === 0 ? "No messages on their way" : `On their way: ${words.join(", ")}`;
  };
  return { element, render };
}
