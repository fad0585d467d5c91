// The live page: runs a scenario, shows the cluster at any moment, and lets the user change it.

import { fold, foreign, make, setText } from "../page/dom";
import { label } from "../page/words";
import { asking } from "./ask";
import { axis } from "./axis";
import { branch } from "./branch";
import { clients, ownRequest } from "./clients";
import { controls } from "./controls";
import { type Choice, compute } from "./engine";
import type { Start } from "./format";
import { listenToKeys, playHelp } from "./keys";
import { knowledge } from "./knowledge";
import { legend } from "./legend";
import { locks } from "./locks";
import { logs } from "./logs";
import { listenToStage, menu, openNode } from "./menu";
import { narration } from "./narration";
import { promiseList, promises } from "./promises";
import { saved } from "./saved";
import { events } from "./sentences";
import { Session } from "./session";
import { stage, traffic } from "./stage";
import { states } from "./states";
import { viewsOf } from "./view";

/** The page around the cluster. */
export interface Host {
  element: HTMLElement;
  /** The first caption. The run then starts with its first leader. */
  welcome?: string;
  /** Whether the page has its own list of bugs. */
  plantsBugs?: boolean;
  /** A further step, which the page offers below the caption. */
  action?: HTMLElement;
}

/** A leader needs about this long until all nodes follow it, in nanoseconds. */
const SETTLED = 100e6;

/** Shows the scenario of the data, or a lesson, with changes. */
export async function open(data: Start, changes: Partial<Choice>, host: Host, signal?: AbortSignal): Promise<Session> {
  const choice: Choice = { scenario: data.scenario, lesson: null, next: false, seed: null, bugs: [], without: [], acts: [], ...changes };
  const session = new Session(choice, await compute(choice, signal));

  // The user goes on where the last change was made.
  const leader = host.welcome === undefined ? undefined : session.scene.run.lives.leaders[0];
  session.goTo(leader === undefined ? (choice.acts.at(-1)?.at ?? 0) : leader.at + SETTLED);

  const hadFocus = host.element.contains(document.activeElement);
  mount(session, data, host);
  if (hadFocus) host.element.querySelector<HTMLElement>(".narration .main")!.focus();

  session.play(choice.lesson === null && !matchMedia("(prefers-reduced-motion: reduce)").matches);
  return session;
}

/** What tests can ask of the current session. */
export function forTests(session: () => Session): Record<string, unknown> {
  return {
    time: () => session().time,
    isPlaying: () => session().isPlaying,
    stops: () => session().stops.map((stop) => stop.at),
    scenario: () => session().scene.scenario,
    runs: () => session().runs,
    hasSteps: () => {
      const { scene, time } = session();
      return scene.shown.from <= time && time < (scene.shown.until ?? Infinity);
    },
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

function mount(session: Session, data: Start, host: Host): void {
  const { head } = session.scene.run.page;
  document.title = `${label(head.title, 60)}: splitbrain`;

  const help = playHelp();
  const ask = asking(session);
  const actions = menu(session);
  const lesson = data.lessons.find(({ name }) => name === session.choice.lesson);
  const caption = narration(session, lesson, host.welcome ?? "", host.action ?? null);
  const notice = make("p", { class: "notice", role: "alert", hidden: "" });

  const cluster = stage(() => session.scene, "The cluster. Choose a node or a client to inject a fault.");
  const held = locks();
  const response = ownRequest(session);
  const known = knowledge((node, x, y) => openNode(session, actions, node, x, y));
  const first = make("h2", {}, "This run");
  const other = branch(session);
  const clusters = make("div", { class: "clusters" }, make("div", {}, first, response.element, held.element, cluster.element, known.element), other.element);

  const about = make("p", { class: "quiet" });
  const grid = logs();
  const memory = states(session);
  const asked = clients();
  const happened = events(session);
  const onTheWay = traffic();
  const scenario = saved(session, data.program, host.plantsBugs !== true);
  const checked = promiseList(session);
  // The logs show the main part of the memory.
  const stored = fold("Nodes and clients", steady(make("div", {}, memory.element, asked.element)));
  stored.open = session.scene.logs.about === "" || !session.scene.statuses.isEmpty;
  happened.element.append(onTheWay.element);
  const title = make("header", {}, make("h1", {}, foreign(head.title)), about);
  const aside = make("aside", { tabindex: "0", "aria-label": "The state of the run" }, title, grid.element, stored, scenario.faults, happened.element, checked.element, scenario.file, legend());

  const strip = promises(session);
  const times = axis(session);
  const buttons = controls(session, ask.open, help.toggle);
  buttons.element.append(strip.element);
  const time = make("div", { class: "time" }, buttons.element, times.element);

  host.element.classList.add("live");
  host.element.replaceChildren(caption.element, notice, clusters, time, aside, actions.element, ask.element, help.element);
  listenToStage(session, cluster, actions);
  listenToKeys(session, actions, cluster, ask.open, help.toggle);

  const parts = [caption, cluster, response, held, known, grid, memory, asked, happened, onTheWay, strip, times];
  let views = viewsOf(session.scene);
  const render = (hasNewRun: boolean) => {
    if (hasNewRun) {
      const { protocol, seed, planted } = session.scene.run.page.head;
      const bugs = planted.length === 0 ? "" : `, with the planted bug ${label(planted.join(", "), 80)}`;
      about.textContent = `${label(protocol)}, seed ${label(seed)}${bugs}`;
      views = viewsOf(session.scene);
      first.hidden = session.other === null;
      scenario.render();
      checked.render();
    }

    const message = session.stops.find((stop) => stop.at === session.time)?.message ?? null;
    const view = views(session.time, session.isPlaying ? null : { message });
    for (const part of parts) part.render(view);
    buttons.render();
    other.render(hasNewRun);

    notice.hidden = session.notice === "";
    setText(notice, session.notice);
  };
  session.listen(render);
  render(true);
}
