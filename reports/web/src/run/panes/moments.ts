// The moments that explain the run, side by side: a picture of the cluster and a sentence.

import { changesOf, stateAt } from "../../play/moment";
import type { Moments } from "../format";
import type { Cursor } from "../cursor";
import { sentence } from "../describe";
import { visit } from "../jumps";
import { type Moment, namedLanes } from "../model/moments";
import { type Run, violated } from "../model/run";
import { button, make, section } from "../../page/dom";
import { count, counted, label, moment as timeOf, shown } from "../../page/words";
import { clusters } from "./cluster";

const MOST_BLAMED = 3;

const HOW = [
  "Each picture shows the cluster right after a step. A filled circle is a leader, a dashed circle a candidate, and a dotted circle a crashed node. The colour shows the epoch: the term in Raft, the ballot in Paxos, the view in PBFT. Nodes that take no part in the step are faint. In a ring, a straight arrow points to the successor of each node.",
  "A bent arrow is the message that caused the step. A short orange line across a link marks a partition. If only one direction is blocked, the line is close to the node that receives nothing. After a violation, a red ring marks the nodes that the violation names.",
];
const HOW_FAILED =
  "The pictures show only the key steps: elections, crashes, restarts, and the faults and messages that affect the nodes named in the violation.";
const HOW_HELD =
  "The pictures show only the key events: faults, new leaders and long outages. If there are many, they show those around the longest time in which no client received a response.";

export function moments(cursor: Cursor, chosen: Moment[], { epoch, causes, events, more }: Moments): HTMLElement | null {
  if (chosen.length === 0) return null;
  const { run } = cursor;
  const hasFailed = causes.length > 0;
  const [title, all] = hasFailed ? ["How it happened", counted(run.page.head.steps, "step")] : ["What happened", counted(events.length + more, "event")];
  const part = section("moments", title, ...HOW, hasFailed ? HOW_FAILED : HOW_HELD);
  part.querySelector("h2")!.after(make("p", { class: "quiet" }, `${count(chosen.length)} of ${all}. Click one to see it in the diagram.`));
  const changes = changesOf(run);
  const state = (lane: number, place: number) => stateAt(run, changes[lane]!, place);
  const picture = clusters(run, epoch, state);
  const blamed = hasFailed ? blamedNodes(run) : new Set<number>();
  const cards = chosen.map((moment, i) => card(cursor, moment, i, picture(moment, moment.isEnd ? blamed : new Set())));
  part.append(make("ol", { class: "moments" }, ...cards.map(({ element }) => element)));
  const point = () => cards.forEach(({ go }, i) => go.setAttribute("aria-current", cursor.view.place === chosen[i]!.place ? "step" : "false"));
  cursor.listen((_, changed) => {
    if (changed.has("place")) point();
  });
  point();
  return part;
}

function card(cursor: Cursor, moment: Moment, i: number, picture: SVGSVGElement) {
  const when = make("p", { class: "when" }, make("b", {}, String(i + 1)), ` ${timeOf(moment.at)}`);
  const go = button(sentence(cursor.run, tidy(shown(moment.words, 300))), "Show this step in the diagram", () => visit(cursor, moment.at, moment.place));
  const end = moment.isEnd ? make("p", { class: "sign broken" }, violation(cursor.run)) : null;
  return { go, element: make("li", {}, when, picture, make("div", { class: "told" }, go, end)) };
}

/** Some properties fail by their deadline, and not in a step. */
function violation(run: Run): string {
  const finding = violated(run);
  const name = label(finding?.property ?? "a property", 40);
  const at = finding?.step === null ? finding.at : null;
  return at === null ? `✗ This violates ${name}` : `✗ ${name} fails at ${timeOf(at)}`;
}

/** The nodes that the violation names, unless it names too many to single them out. */
function blamedNodes(run: Run): ReadonlySet<number> {
  const named = namedLanes(run, violated(run)?.why ?? "");
  return named.size <= MOST_BLAMED ? named : new Set();
}

/** The texts of some messages start with their kind, which the sentence has already named. */
function tidy(words: string): string {
  return words.replace(/(\S+) (to|from) (\S+): \1: /, "$1 $2 $3: ");
}
