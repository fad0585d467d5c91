// The lessons: what the user can try, and the texts of the lesson that is open.

import { make } from "../page/dom";
import { shown } from "../page/words";
import type { LessonAbout } from "./format";
import type { Session } from "./session";
import type { View } from "./view";

/** How to read the drawing of the cluster. */
const SIGNS: [sign: string, meaning: string][] = [
  ["A full disc", "is a leader. A dashed outline is a node that wants to become the leader: it fills up with votes."],
  ["The arc", "around a node is the time for which it still waits. It gets shorter, and each heartbeat starts it again."],
  ["A colour", "stands for a term, in the cluster, in the logs and on the time axis. Other protocols have views, ballots or rounds."],
  ["A cell", "is an entry of a log. It is full when the node knows that the entry is committed."],
  ["A box", "is a client. A worker shows its lock, its fencing token and the time that it believes the lock has left."],
  ["An arrow", "points from a node of a ring to its successor."],
  ["A cross", "is a message that is lost."],
];

/** The address of a lesson on this page. */
export function linkTo(name: string, next = false): string {
  return `#lesson=${name}${next ? "&next" : ""}`;
}

/** The lesson in the address of the page. */
export function lessonInAddress(hash: string): { lesson: string; next: boolean } | null {
  const [, lesson, next] = /^#lesson=([\w-]+)(&next)?$/.exec(hash) ?? [];
  return lesson === undefined ? null : { lesson, next: next !== undefined };
}

export function lessons(session: Session, all: LessonAbout[]): { element: HTMLElement; render: (view: View) => void } {
  const { lesson: name, next } = session.choice;
  const open = all.find((lesson) => lesson.name === name);
  const texts = open === undefined ? null : captions(session, open, next);
  const isOwn = (lesson: LessonAbout) => lesson.protocol === session.scene.run.page.head.protocol;
  const links = [...all.filter(isOwn), ...all.filter((lesson) => !isOwn(lesson))].map(({ name, title }) => {
    const link = make("a", { href: linkTo(name) }, shown(title));
    if (name === open?.name) link.setAttribute("aria-current", "true");
    return make("li", {}, link);
  });
  if (open !== undefined) links.unshift(make("li", {}, make("a", { href: "#" }, "Leave the lesson")));
  const list = make("details", { class: "lessons", ...(innerWidth > 900 ? { open: "" } : {}) }, make("summary", {}, "Lessons"), make("ul", {}, ...links));
  const signs = SIGNS.map(([sign, meaning]) => make("p", {}, make("strong", {}, sign), ` ${meaning}`));
  const reading = make("details", { class: "how" }, make("summary", {}, "How to read the cluster"), ...signs);
  const element = make("nav", { "aria-label": "Lessons" }, texts?.element ?? null, list, reading);
  return { element, render: (view) => texts?.render(view) };
}

/** The texts of a lesson, one at a time: each appears when its event happens. */
function captions(session: Session, { name, question, next: more }: LessonAbout, isNext: boolean): { element: HTMLElement; render: (view: View) => void } {
  const text = make("p", { class: "caption", role: "status" });
  const place = make("p", { class: "quiet" });
  const go = (label: string, press: () => void) => {
    const made = make("button", { type: "button" }, label);
    made.addEventListener("click", press);
    return made;
  };
  const times = () => session.scene.captions.flatMap(({ at }) => (at === null ? [] : [at]));
  const back = go("Back", () => {
    session.play(false);
    session.goTo(times().filter((at) => at < session.time).at(-1) ?? 0);
  });
  const on = go("Continue", () => session.play(true));
  on.classList.add("main");
  const proposal = isNext ? make("a", { href: linkTo(name) }, "Back to the lesson as it was") : make("a", { href: linkTo(name, true) }, "Try it");
  const last = make("p", { class: "proposal" }, ...(isNext ? [proposal] : [shown(more), " ", proposal]));
  const element = make("section", { class: "lesson", "aria-label": "Lesson" }, make("h2", {}, shown(question)), text, make("p", { class: "actions" }, back, on), place, last);
  const render = ({ time }: View) => {
    const known = session.scene.captions.filter(({ at }) => at !== null);
    const seen = known.filter(({ at }) => at! <= time).length;
    text.textContent = seen === 0 ? "Press Continue. The run stops whenever there is something to explain." : shown(known[seen - 1]!.text);
    place.textContent = isNext ? "This is the changed lesson. Not all texts may fit." : `${seen} of ${known.length}`;
    back.disabled = time === 0;
    on.disabled = session.isPlaying || time >= session.scene.end;
    last.hidden = !isNext && seen < known.length;
  };
  return { element, render };
}
