// The live page: runs a scenario, shows the cluster at any moment, and lets the user change it.

import { foreign, make, scrolling } from "../page/dom";
import { label } from "../page/words";
import { asking } from "./ask";
import { axis } from "./axis";
import { branch } from "./branch";
import { clients } from "./clients";
import { controls } from "./controls";
import { type Choice, compute } from "./engine";
import type { Start } from "./format";
import { listenToKeys, playHelp } from "./keys";
import { knowledge } from "./knowledge";
import { lessons } from "./lessons";
import { locks } from "./locks";
import { listenToStage, menu, openNode } from "./menu";
import { promises } from "./promises";
import { saved } from "./saved";
import { Session } from "./session";
import { stage, traffic } from "./stage";
import { states } from "./states";
import { events } from "./sentences";
import { viewsOf } from "./view";

/** Where the cluster is shown, and the buttons beside its title. */
export interface Place {
  element: HTMLElement;
  buttons: (session: Session) => HTMLElement[];
}

/** Shows a lesson, or else the scenario of the data. */
export async function open(data: Start, lesson: Pick<Choice, "lesson" | "next"> | null, place: Place, signal?: AbortSignal): Promise<Session> {
  const changes = { seed: null, bugs: [], without: [], acts: [] };
  const choice: Choice = { scenario: data.scenario, lesson: null, next: false, ...changes, ...lesson };
  const session = new Session(choice, await compute(choice, signal));
  mount(session, data, place);
  session.play(lesson === null && !matchMedia("(prefers-reduced-motion: reduce)").matches);
  return session;
}

/** What tests can ask of the current session. */
export function forTests(session: () => Session): Record<string, unknown> {
  return {
    time: () => session().time,
    scenario: () => session().scene.scenario,
    runs: () => session().runs,
    digest: () => session().scene.run.page.head.digest,
    goTo: (time: number) => {
      session().play(false);
      session().goTo(time);
    },
  };
}

/** Lets an element grow but not shrink, so that the buttons below it stay in place while the run plays. */
function steady(element: HTMLElement): HTMLElement {
  let width = 0;
  new ResizeObserver(() =>
    requestAnimationFrame(() => {
      element.style.minHeight = element.offsetWidth === width ? `${element.offsetHeight}px` : "";
      width = element.offsetWidth;
    }),
  ).observe(element);
  return element;
}

function mount(session: Session, data: Start, place: Place): void {
  const { head } = session.scene.run.page;
  document.title = `${label(head.title, 60)}: splitbrain`;
  const help = playHelp();
  const ask = asking(session);
  const actions = menu(session);
  const cluster = stage(() => session.scene, "The cluster. Choose a node or a client to inject a fault.");
  const notice = make("p", { class: "notice", role: "alert", hidden: "" });
  const course = lessons(session, data.lessons);
  const [held, known] = [locks(), knowledge((node, x, y) => openNode(session, actions, node, x, y))];
  const parts = [promises(session), cluster, traffic(), states(session), events(session), axis(session), clients(), course, held, known] as const;
  const [strip, , onTheWay, memory, happened, times, asked] = parts;
  const [buttons, scenario, other] = [controls(session, ask.open, help.toggle), saved(session, data.program), branch(session)];
  const about = make("span", { class: "quiet" });
  const first = make("h2", {}, "This run");
  place.element.replaceChildren(
    make("header", {}, make("h1", {}, foreign(head.title)), about, ...place.buttons(session)),
    strip.element,
    notice,
    make(
      "div",
      { class: "columns" },
      course.element,
      make(
        "div",
        { class: "cluster" },
        make("div", { class: "clusters" }, make("div", {}, first, held.element, cluster.element, onTheWay.element, known.element), other.element),
        happened.element,
      ),
      make("aside", {}, steady(scrolling("Memory of the nodes", memory.element, asked.element)), scenario.element),
    ),
    make("div", { class: "time" }, buttons.element, times.element),
    actions.element,
    ask.element,
    help.element,
  );
  listenToStage(session, cluster, actions);
  listenToKeys(session, actions, cluster, ask.open, help.toggle);
  let views = viewsOf(session.scene);
  const render = (hasNewRun: boolean) => {
    if (hasNewRun) views = viewsOf(session.scene);
    const view = views(session.time);
    for (const part of parts) part.render(view);
    buttons.render();
    other.render(hasNewRun);
    if (hasNewRun) {
      first.hidden = session.other === null;
      scenario.render();
      const { protocol, seed, planted } = session.scene.run.page.head;
      about.textContent = `${label(protocol)}, seed ${label(seed)}${planted.length === 0 ? "" : `, with the planted bug ${label(planted.join(", "), 80)}`}`;
    }
    notice.hidden = session.notice === "";
    notice.textContent = session.notice;
  };
  session.listen(render);
  render(true);
}
