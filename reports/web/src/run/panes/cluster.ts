// A small still picture of the cluster: who is up, who leads, which links are cut, and the message that matters.

import { epochNumber, wordingOf } from "../model/wording";
import { isChord, pairsOf, successors } from "../../play/links";
import { epochIn } from "../../play/moment";
import { across, HEIGHT, isRound, type Place, placesOf, WIDTH } from "../../play/places";
import { grounds, siteOrder } from "../../play/sites";
import { draw, textWidth } from "../../page/svg";
import { givenName, kindName, laneName } from "../describe";
import { cutWays } from "../model/cuts";
import { type Life, lifeAfter } from "../model/lives";
import { MICROSECOND, type Moment } from "../model/moments";
import type { Run } from "../model/run";

/** Gives the state of a node after a step, as text. */
type StateReader = (lane: number, place: number) => string;

/** The part of the ring's plane that is drawn, with its nodes closer together, so that names are large. */
const CENTRE = { x: 300, y: 190 };
const CLOSER = 0.78;
const BOX = { x: 106, y: 22, width: 388, height: 336 };
/** Where rows of nodes start, if there are too many for a ring, and the room for a client above them. */
const ROWS = 110;
const TOP = 36;
/** Where a client stands that takes part. */
const CLIENT: Place = { x: 128, y: 44, r: 19 };
const NAME = 24;
const ROLE = 21;
const LINE = 28;
/** The word for an epoch if the protocol has none of its own. */
const UNKNOWN_EPOCH = "epoch";

/** A text in the picture, so that others can stand beside it. */
interface Label {
  x: number;
  y: number;
  half: number;
}

/** Returns a function that draws moments, and marks the nodes that a violation names. `epoch` is the protocol's word for an epoch. */
export function clusters(run: Run, epoch: string, state: StateReader): (moment: Moment, blamed: ReadonlySet<number>) => SVGSVGElement {
  const { ring, names, sites } = run.page;
  const isCircle = isRound(run.nodes.length, ring);
  const box = (names ?? sites) === undefined ? BOX : { ...BOX, y: BOX.y - LINE, height: BOX.height + 2 * LINE };
  const places = new Map(placesOf(run.nodes.length, ring, siteOrder(run)).map((place, i) => [run.nodes[i]!, closer(place, isCircle, run.nodes.length)]));
  return (moment, blamed) => {
    const time = moment.at + MICROSECOND;
    const parts = [...grounds(run, [...places.values()]), ...links(run, [...places.values()], time)];
    const [words, labels]: [string[], Label[]] = [[], []];
    for (const lane of run.nodes) {
      const life = lifeAfter(run, lane, moment.place, time);
      const isAside = moment.lanes.size > 0 && !moment.lanes.has(lane);
      const role = roleOf(run, life, epoch);
      const classes = [kindOf(life), isAside ? "aside" : "", blamed.has(lane) ? "blamed" : ""].join(" ");
      const place = places.get(lane)!;
      parts.push(node(place, laneName(run, lane), classes, hue(life, state(lane, moment.place))));
      if (role !== "") words.push(`${laneName(run, lane)} ${role}`);
      // Between rows there is no room for roles. A dashed circle is enough for a candidate that takes no part.
      if (!isCircle) continue;
      const given = givenName(run, lane, 16);
      const hasRole = role !== "" && role !== given && !(isAside && role === wordingOf(run).candidate);
      if (given !== "") parts.push(outerLabel(place, given, "given", 0, labels));
      if (hasRole) parts.push(outerLabel(place, role, isAside ? "role aside" : "role", given === "" ? 0 : 1, labels));
    }
    const client = run.clients.find((lane) => moment.lanes.has(lane));
    if (client !== undefined) parts.push(node(CLIENT, laneName(run, client), "client", "var(--client)"));
    if (moment.message >= 0) parts.push(...arrow(run, moment.message, places, labels));
    const label = `The cluster at this moment: ${words.length === 0 ? "all nodes are up, and none leads" : words.join(", ")}`;
    return draw("svg", { class: ring === undefined ? "still" : "still ring", viewBox: `${box.x} ${box.y} ${box.width} ${box.height}`, role: "img", "aria-label": label }, ...parts);
  };
}

function closer({ x, y, r }: Place, isCircle: boolean, count: number): Place {
  // Many nodes shrink with the circle, or they would hide the links between neighbours.
  if (isCircle) return { x: CENTRE.x + (x - CENTRE.x) * CLOSER, y: CENTRE.y + (y - CENTRE.y) * CLOSER, r: count > 6 ? r * CLOSER : r };
  const by = BOX.width / (WIDTH - ROWS);
  return { x: BOX.x + (x - ROWS) * by, y: BOX.y + TOP + (y * (BOX.height - TOP)) / HEIGHT, r: r * by };
}

function kindOf(life: Life | null): string {
  if (life === null || life.is === "down") return "down";
  return life.is === "paused" ? `${life.role} paused` : life.role;
}

function roleOf(run: Run, life: Life | null, epoch: string): string {
  if (life === null || life.is === "down") return life === null ? "not started" : "crashed";
  const { leader, candidate } = wordingOf(run);
  const role = { leader: epoch === UNKNOWN_EPOCH ? leader : `leads ${epoch} ${epochNumber(run, life.epoch)}`, candidate, follower: "" }[life.role];
  return life.is === "paused" ? (life.role === "leader" ? `paused ${leader}` : "paused") : role;
}

function links(run: Run, places: Place[], time: number): SVGElement[] {
  const cut = cutWays(run, time);
  const [lines, marks]: [SVGElement[], SVGElement[]] = [[], []];
  const { ring } = run.page;
  for (const [one, other] of pairsOf(places.length, ring)) {
    const [a, b] = [places[one]!, places[other]!];
    const [there, back] = [cut.has(`${one}>${other}`), cut.has(`${other}>${one}`)];
    if (!there && !back && isChord([one, other], ring)) continue;
    lines.push(draw("line", { class: there || back ? "link cut" : "link", x1: a.x, y1: a.y, x2: b.x, y2: b.y }));
    if (there || back) marks.push(draw("line", { class: "across", ...across(a, b, there, back, 9) }));
  }
  // Links must not show through faint nodes.
  const covers = places.map(({ x, y, r }) => draw("circle", { class: "cover", cx: x, cy: y, r }));
  return [...lines, ...covers, ...successors(places, ring, 2), ...marks];
}

/** The colour of a node: that of its epoch, if it is known. */
function hue(life: Life | null, state: string): string {
  const isUp = life !== null && life.is !== "down";
  const epoch = isUp && life.role === "follower" ? epochIn(state) || -1 : isUp ? life.epoch : -1;
  return epoch < 0 ? "var(--soft)" : `var(--hue-${epoch % 5})`;
}

function node({ x, y, r }: Place, name: string, classes: string, colour: string): SVGElement {
  const size = Math.min(NAME, (r * 1.7 * NAME) / Math.max(1, textWidth(name, NAME)));
  const group = draw("g", { class: classes });
  group.style.setProperty("--epoch", colour);
  group.append(
    draw("circle", { class: "halo", cx: x, cy: y, r: r + 7 }),
    draw("circle", { class: "disc", cx: x, cy: y, r }),
    draw("text", { class: "name", x, y: y + size * 0.36, "font-size": size }, name),
  );
  return group;
}

/** Writes a name or a role above or below its node, on the outer side, where it does not cover other nodes. */
function outerLabel({ x, y, r }: Place, text: string, classes: string, line: number, labels: Label[]): SVGElement {
  const half = textWidth(text, ROLE) / 2 + 6;
  const side = Math.sign(Math.round(x - CENTRE.x));
  const middle = inside(side === 0 ? x : x + side * (half - r * 0.6), half);
  const baseline = y > CENTRE.y ? y + r + ROLE + 1 + line * LINE : y - r - 9 - line * LINE;
  labels.push({ x: middle, y: baseline, half });
  return draw("text", { class: classes, x: middle, y: baseline, "font-size": ROLE }, text);
}

/** Moves the middle of a text so that the text is in the picture. */
function inside(x: number, half: number): number {
  return Math.min(Math.max(x, BOX.x + half), BOX.x + BOX.width - half);
}

/** A bent arrow for a message. `labels` are texts that its name must not cover. */
function arrow(run: Run, message: number, places: Map<number, Place>, labels: Label[]): SVGElement[] {
  const { messages, steps } = run;
  const a = places.get(steps.lane[messages.sender[message]!]!) ?? CLIENT;
  const b = places.get(messages.to[message]!) ?? CLIENT;
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  if (length === 0) return [];
  const [ux, uy] = [(b.x - a.x) / length, (b.y - a.y) / length];
  // To the right of the link, so that messages in both directions pass each other.
  const beside = (place: Place, along: number, away: number): Point => [place.x + ux * along - uy * away, place.y + uy * along + ux * away];
  const [start, end] = [beside(a, a.r + 5, 6), beside(b, -b.r - 9, 6)];
  const middle = beside(a, length / 2, 28);
  const isLost = messages.receiver[message]! < 0;
  const shape = isLost ? cross(end) : head(middle, end);
  const classes = isLost ? "arrow lost" : "arrow";
  const drawn = draw("g", { class: classes }, draw("path", { class: "way", d: `M${at(start)}Q${at(middle)} ${at(end)}` }), draw("path", { class: "head", d: shape }));
  const spot = freeSpot(run, message, [start, middle, end], [...places.values(), a, b], labels);
  return spot === null ? [drawn] : [drawn, spot];
}

/** Writes the kind of a message on its arrow, where it covers no node and no other text; null if there is no such place. */
function freeSpot(run: Run, message: number, [start, middle, end]: [Point, Point, Point], places: Place[], labels: Label[]): SVGElement | null {
  const name = kindName(run, run.messages.kind[message]!);
  const half = textWidth(name, ROLE) / 2 + 3;
  const isFree = (x: number, y: number) =>
    labels.every((label) => Math.abs(label.x - x) > label.half + half || Math.abs(label.y - 7 - y) > ROLE) &&
    places.every((place) => Math.abs(place.x - x) > half + place.r || Math.abs(place.y - y) > place.r + ROLE / 2);
  for (const t of [0.5, 0.4, 0.6, 0.3, 0.7]) {
    const on = (i: 0 | 1) => (1 - t) ** 2 * start[i] + 2 * t * (1 - t) * middle[i] + t ** 2 * end[i];
    for (const [dx, dy] of [[0, 0], [half + 8, 0], [-half - 8, 0], [0, ROLE], [0, -ROLE]] as const) {
      const [x, y] = [on(0) + dx, on(1) + dy];
      if (x === inside(x, half) && isFree(x, y)) return draw("text", { class: "kind", x, y: y + 7, "font-size": ROLE }, name);
    }
  }
  return null;
}

type Point = [x: number, y: number];

function head([fromX, fromY]: Point, [x, y]: Point): string {
  const length = Math.hypot(x - fromX, y - fromY);
  const [dx, dy] = [(x - fromX) / length, (y - fromY) / length];
  const corner = (side: 1 | -1): Point => [x - dx * 9 - side * dy * 7, y - dy * 9 + side * dx * 7];
  return `M${at([x + dx * 5, y + dy * 5])}L${at(corner(1))}L${at(corner(-1))}Z`;
}

function cross([x, y]: Point): string {
  return `M${at([x - 7, y - 7])}l14 14m0 -14l-14 14`;
}

function at([x, y]: Point): string {
  return `${x.toFixed(1)} ${y.toFixed(1)}`;
}
