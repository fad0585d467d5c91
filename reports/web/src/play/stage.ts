// The cluster: nodes with their roles and timers, the links between them, and the messages on their way.

import { make } from "../page/dom";
import { draw } from "../page/svg";
import { isCrowd } from "../run/model/replicas";
import { arrows } from "./arrows";
import { type Clients, drawClients } from "./cards";
import { isChord, type Pair, pairsOf, successors } from "./links";
import { link } from "./moment";
import { drawNode } from "./node";
import { across, CLIENTS, isRound, type Place, placesOf, WIDTH } from "./places";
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
/** The circle of the nodes is this much wider than high, so that the names of messages fit between them. */
const WIDER = 1.4;
/** The room for the words above the highest node. */
const HEADROOM = 26;

/** `scene` returns the run that is shown. Its nodes stay the same, but the user can add a client. */
export function stage(scene: () => Scene, name: string): Stage {
  const { run } = scene();
  const { ring } = run.page;
  const stretch = isRound(run.nodes.length, ring) ? WIDER : 1;
  const round = isCrowd(run) ? [] : placesOf(run.nodes.length, ring, siteOrder(run));
  const places = round.map((place) => ({ ...place, x: WIDTH / 2 + (place.x - WIDTH / 2) * stretch }));
  const pairs = pairsOf(places.length, ring);
  const links = new Map(pairs.map(([a, b]) => [link(a, b), line(places[a]!, places[b]!, isChord([a, b], ring))]));
  const marks = draw("g");
  const flights = draw("g");
  const nodes = places.map((place, i) => drawNode(run, i, place));
  const label = { role: "group", "aria-label": name };
  const cards = draw("g");
  const element = draw("svg", { class: ring === undefined ? "stage" : "stage ring", ...label }, ...grounds(run, places), ...links.values(), ...successors(places, ring, 7), marks, ...nodes.map((one) => one.element), cards, flights);
  let [clients, drawnFor]: [Clients | null, string] = [null, ""];
  const renderClients = (view: View) => {
    const roles = JSON.stringify(view.run.clients.map((lane) => view.statuses.role(lane)));
    if (clients === null || roles !== drawnFor) {
      [clients, drawnFor] = [drawClients(scene(), places), roles];
      cards.replaceChildren(clients.element);
      element.setAttribute("viewBox", `0 ${-HEADROOM} ${WIDTH} ${clients.height + HEADROOM}`);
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
      nodes.forEach((one) => one.render(view));
      renderClients(view);
      shown = flying(view);
      flights.replaceChildren(...shown.map((flight) => message(flight, ends)));
      const stamped = shown.filter((flight) => flight.clock !== "");
      if (stamped.length <= CLOCKS) flights.append(...stamped.map((flight) => clock(flight, ends)));
      if (view.still !== null && places.length > 0) flights.prepend(...arrows(view, ends));
    },
  };
}

function line(a: Place, b: Place, isAcross: boolean): SVGLineElement {
  return draw("line", { class: isAcross ? "link chord" : "link", x1: a.x, y1: a.y, x2: b.x, y2: b.y });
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
    element.textContent = words.length === 0 ? "No messages in flight" : `In flight: ${words.join(", ")}`;
  };
  return { element, render };
}
