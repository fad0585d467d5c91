// What has happened so far: the latest events in sentences, and the latest step.

import { make, setText } from "../page/dom";
import { moment, shown } from "../page/words";
import { causeWords, kindName, who } from "../run/describe";
import { Cause } from "../run/format";
import type { Sentence } from "./format";
import type { Session } from "./session";
import { isDebugText } from "./statuses";
import type { View } from "./view";

const LATEST = 4;

export function events(session: Session): { element: HTMLElement; render: (view: View) => void } {
  const step = make("p", { class: "quiet step" });
  const list = make("ol", { class: "before" });
  const element = make("section", { "aria-label": "Events so far" }, make("h2", {}, "Events so far"), list, step);
  let known: Sentence[] | null = null;
  let place = -1;

  const render = (view: View) => {
    setText(step, view.place < 0 ? "" : `The last step: ${who(view.run, view.place)} ${inWords(view)}`);

    const { sentences } = session.scene;
    const count = countAt(sentences, view.time);
    if (count === place && sentences === known) return;
    [known, place] = [sentences, count];

    const latest = sentences.slice(Math.max(0, count - LATEST), count).reverse();
    list.replaceChildren(...latest.map((event) => line(session, event)));
  };

  return { element, render };
}

/** The cause of the latest step. For a protocol that reports statuses, a name replaces any text with Rust's types. */
function inWords({ run, place, statuses }: View): string {
  const words = causeWords(run, place, 110);
  const says = run.texts.get(run.steps.says[place]!);
  if (statuses.isEmpty || !isDebugText(says)) return words;
  const [verb] = words.split(": ", 1);
  if (run.steps.cause[place] === Cause.Message) return `${verb}: ${kindName(run, run.steps.what[place]!)}`;
  return run.steps.cause[place] === Cause.Timer ? `${verb}: ${shown(/^\w*/.exec(says)![0], 40)}` : verb!;
}

function line(session: Session, { at, words }: Sentence): HTMLElement {
  const go = make("button", { type: "button", class: "link", title: "Go to this moment" }, moment(at));
  go.addEventListener("click", () => session.goTo(at));
  return make("li", {}, go, make("span", {}, shown(words, 200)));
}

function countAt(sentences: Sentence[], time: number): number {
  const next = sentences.findIndex((event) => event.at > time);
  return next < 0 ? sentences.length : next;
}

/** Goes to the next event, or to the end of the run. */
export function toNextEvent(session: Session): void {
  const { sentences, end } = session.scene;
  session.goTo(sentences.find((event) => event.at > session.time)?.at ?? end);
}
