// One node in the drawing of the cluster: its disc, its timer, and the words that say what it does.

import { draw } from "../page/svg";
import { label } from "../page/words";
import { givenName, laneName } from "../run/describe";
import { type Life, lifeAt } from "../run/model/lives";
import type { Run } from "../run/model/run";
import { epochName, wordingOf } from "../run/model/wording";
import type { Tone } from "./format";
import { epochIn, votesIn } from "./moment";
import { HEIGHT, type Place } from "./places";
import type { View } from "./view";

/** With more nodes than this, there is no room for the labels of their protocol. */
const LABELLED = 7;

/** Colour is never the only sign. */
const SIGNS: Record<Tone, string> = { plain: "", blocked: "", done: "✓ ", refused: "✗ ", undone: "↩ " };

export function drawNode(run: Run, node: number, { x, y, r }: Place): { element: SVGGElement; render: (view: View) => void } {
  const name = laneName(run, run.nodes[node]!);
  const given = givenName(run, run.nodes[node]!, 18);
  const size = Math.min(15, r * 0.8);

  const halo = draw("circle", { class: "halo", cx: x, cy: y, r: r + 11 });
  const disc = draw("circle", { class: "disc", cx: x, cy: y, r });
  const votes = draw("path", { class: "votes" });
  const timer = draw("circle", { class: "timer", cx: x, cy: y, r: r + 6, transform: `rotate(-90 ${x.toFixed(1)} ${y.toFixed(1)})` });
  const title = draw("text", { class: "name", x, y: y + (r > 22 ? 1 : size / 3), style: `font-size: ${size.toFixed(1)}px` }, name);
  const epoch = draw("text", { class: "epoch", x, y: y + 14 });

  // The words stand on the outer side of the circle, where no links are.
  const isAbove = y < HEIGHT / 2 - 20;
  const role = draw("tspan", { class: "given", x });
  const state = draw("tspan", { class: "role", x });
  const words = draw("text", { class: "words", y: isAbove ? y - r - 13 : y + r + 7 }, role, " ", state);

  const attributes = { class: "node", role: "button", tabindex: 0, "data-node": node, "aria-haspopup": "menu" };
  const element = draw("g", attributes, halo, disc, votes, timer, title, " ", epoch, " ", words);

  const render = (view: View) => {
    const life = lifeAt(view.run.lives, view.run.nodes[node]!, view.time);
    const is = life?.is ?? "down";
    const kind = life === null || is === "down" ? "down" : life.role;
    const { text, tone } = stateOf(view, node, life);
    const age = is === "down" ? 0 : epochIn(view.state(node)) || (life?.epoch ?? 0);
    element.setAttribute("class", `node ${kind} ${is === "paused" ? "paused" : ""} ${tone}`);
    element.style.setProperty("--epoch", `var(--hue-${age % 5})`);

    // A candidate fills up with votes: it is full when it has a majority.
    const full = kind === "candidate" ? votesIn(view.state(node)) : 0;
    votes.setAttribute("d", full > 0 ? filled(x, y, r, full) : "");

    const job = given || (kind === "leader" ? wordingOf(run).leader : "");
    const lines = r > 18 ? [job, text] : ["", ""];
    const height = lines.filter((line) => line !== "").length;
    [role.textContent, state.textContent] = [lines[0]!, lines[1]!];
    const first = isAbove ? `${(1 - height) * 1.15}em` : "1em";
    role.setAttribute("dy", first);
    state.setAttribute("dy", height === 2 ? "1.15em" : first);

    // The disc has room for `term 12`, but not for `ballot 2.n1`.
    const number = age > 0 ? epochName(run, age) : "";
    epoch.textContent = r <= 22 ? "" : number.length > 9 ? number.slice(number.indexOf(" ") + 1) : number;

    const around = 2 * Math.PI * (r + 6);
    const waits = is === "up" && kind !== "leader" ? view.timer(node) : null;
    const left = waits === null ? 0 : Math.min(1, Math.max(0, (waits.until - view.time) / (waits.until - waits.from)));
    timer.setAttribute("stroke-dasharray", `${(left * around).toFixed(1)} ${around.toFixed(1)}`);

    // The name for screen readers has the visible words, in their order.
    element.setAttribute("aria-label", [name, epoch.textContent, job, text].filter((part) => part !== "").join(", "));
  };

  return { element, render };
}

/** A fault comes before the label of the protocol, and this before the role. */
function stateOf(view: View, node: number, life: Life | null): { text: string; tone: Tone | "lies" } {
  if (life === null || life.is === "down") return { text: "crashed", tone: "plain" };
  if (life.is === "paused") return { text: "paused", tone: "plain" };
  if (view.isLiar(node)) return { text: "Byzantine", tone: "lies" };

  const own = view.run.nodes.length <= LABELLED ? view.label(node) : null;
  if (own !== null && own.words !== "") return { text: SIGNS[own.tone] + label(own.words, 30), tone: own.tone };

  return { text: life.role === "candidate" ? wordingOf(view.run).candidate : "", tone: "plain" };
}

/** The lower part of a disc, up to this share of its height. */
function filled(x: number, y: number, r: number, share: number): string {
  if (share === 1) return `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

  const level = r * (1 - 2 * share);
  const half = Math.sqrt(Math.max(0, r * r - level * level));
  const [left, right, top] = [x - half, x + half, y + level].map((value) => value.toFixed(1));
  return `M${left} ${top}A${r} ${r} 0 ${share > 0.5 ? 1 : 0} 0 ${right} ${top}Z`;
}
