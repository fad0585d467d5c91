// The caption above the cluster, and the buttons that lead from one caption to the next.

import { button, make, setText } from "../page/dom";
import { moment, shown, span } from "../page/words";
import { lessonLink } from "./address";
import type { LessonAbout } from "./format";
import { toggle } from "./menu";
import { brokenPromises } from "./promises";
import type { Session } from "./session";
import { skipped } from "./speed";
import { passed } from "./stops";
import { leaderAt, type View } from "./view";

const HINT = "Click a node to crash it, or draw a line through the links to cut them.";

export interface Narration {
  element: HTMLElement;
  render(view: View): void;
}

/** `welcome` is the caption until the user does something. The main button then crashes the leader. */
export function narration(session: Session, lesson: LessonAbout | undefined, welcome: string, action: HTMLElement | null): Narration {
  const caption = make("p", { class: "caption", role: "status" });
  const hint = make("span");
  const proposal = make("a");
  const place = make("span", { class: "place quiet" });

  // A disabled button would lose the focus, so these two always take a click.
  const back = button("Back", "Go to the caption before this one", () => {
    const earlier = session.stops.filter((stop) => stop.at < session.time);
    welcome = "";
    session.play(false);
    session.goTo(earlier.at(-1)?.at ?? 0);
  });
  const main = button("Continue", "", () => {
    const leader = welcome === "" ? null : leaderAt(session.scene.run, session.time);
    welcome = "";
    if (leader === null) session.continue();
    else toggle(session, "crash", leader);
  });
  main.classList.add("main");

  const words = make("div", {}, caption, make("p", { class: "note quiet" }, hint, " ", proposal, action));
  const element = make("section", { class: "narration", "aria-label": "What happens" }, words, make("p", { class: "actions" }, place, back, main));

  const renderWelcome = () => {
    setText(caption, welcome);
    setText(hint, "These five nodes run Raft. Click the leader to crash it, or choose a lesson or Find a bug above.");
    setText(main, "Crash the leader");
    proposal.hidden = back.hidden = true;
  };

  const render = ({ time }: View) => {
    if (session.runs > 1 || leaderAt(session.scene.run, time) === null) welcome = "";
    if (welcome !== "") return renderWelcome();

    const { stops, choice } = session;
    const count = passed(stops, time);
    const isLesson = stops.length > 0 && stops.every((stop) => stop.isOfLesson);
    const start = lesson?.question ?? "The cluster starts.";
    setText(caption, shown(stops[count - 1]?.text ?? start, 300));
    caption.classList.toggle("broken", count > 0 && stops[count - 1]!.at === brokenPromises(session.scene.run)[0]?.at);

    // The drawing moves on while a caption stays, so the caption says when it was true.
    const at = stops[count - 1]?.at ?? time;
    caption.dataset.earlier = at < time && !session.isGliding ? ` (earlier, at ${moment(at)})` : "";
    setText(place, isLesson ? `${count} of ${stops.length}` : moment(time));

    if (lesson === undefined) setText(hint, HINT);
    else if (choice.next) setText(hint, `The changed lesson: ${lesson.next}`);
    else if (!isLesson) setText(hint, "You have changed this lesson, so the captions describe your run.");
    else if (count === 0) setText(hint, "Press Continue. The run stops whenever there is something to explain.");
    else setText(hint, count < stops.length ? lesson.question : lesson.next);

    proposal.hidden = lesson === undefined || (!choice.next && !(isLesson && count === stops.length));
    proposal.href = lessonLink(lesson?.name ?? "", !choice.next);
    setText(proposal, choice.next ? "Back to the lesson" : "Try it");

    back.hidden = false;
    back.setAttribute("aria-disabled", String(time === 0));
    if (!session.isGliding) setText(main, continueWords(session));
  };

  return { element, render };
}

function continueWords(session: Session): string {
  if (session.time >= session.scene.end) return "Start again";

  const skips = skipped(session.nextStop - session.time, session.speed);
  return skips === 0 ? "Continue" : `Continue (skips ${span(Number(skips.toPrecision(2)))})`;
}
