// The faults of the run, and the scenario to copy or to save. `splitbrain run` gives the same run for it.

import { button, fold, make } from "../page/dom";
import { label, moment, visibleLines } from "../page/words";
import { copyButton, download } from "../page/command";
import { laneName } from "../run/describe";
import { type Act, inWords, lasts } from "./acts";
import { type Change, type Session, whatIfNot, withoutAct, withoutFault } from "./session";

export function saved(session: Session, program: string, offersBugs: boolean): { faults: HTMLElement; file: HTMLElement; render: () => void } {
  const list = make("ol", { class: "acts" });
  const text = make("pre", { tabindex: "0", role: "region", "aria-label": "The scenario file" });
  const digest = make("code");
  const actions = make("p", { class: "actions" });
  const bug = make("select", { "aria-label": "Plant a bug in the protocol" });
  bug.addEventListener("change", () => void plant(session, bug.value));
  const listed = make("section", { "aria-label": "Faults and requests" }, make("h2", {}, "Faults and requests"), list, make("p", { class: "plant" }, bug));
  const repeats = `\`${program} run scenario.toml\` repeats this run with splitbrain ${session.scene.run.page.head.engine}.`;
  const file = fold("The scenario of this run", make("p", { class: "quiet" }, `${repeats} Its digest, a checksum of all steps, is `, digest, "."), actions, text);
  const render = () => {
    const { scene, choice } = session;
    const lines = [...choice.acts.map((act) => ({ at: act.at, element: own(session, act) })), ...faults(session)];
    lines.sort((a, b) => a.at - b.at);
    const none = make("li", { class: "quiet" }, "None yet. Click a node, a client, a link or a message.");
    list.replaceChildren(...(lines.length > 0 ? lines.map((line) => line.element) : [none]));
    bug.replaceChildren(
      make("option", { value: "" }, "Plant a bug in the protocol …"),
      ...scene.bugs.map(([id, about]) => make("option", { value: id, ...(choice.bugs.includes(id) ? { selected: "" } : {}) }, `${id}: ${label(about, 90)}`)),
    );
    bug.hidden = scene.bugs.length === 0 || !offersBugs;
    text.textContent = visibleLines(scene.scenario);
    digest.textContent = scene.run.page.head.digest;
    const save = button("Save the scenario", "Save the scenario as a file", () => download("scenario.toml", scene.scenario));
    actions.replaceChildren(copyButton(scene.scenario, "the scenario"), save);
  };
  return { faults: listed, file, render };
}

/** A planted bug changes the run from its start. */
async function plant(session: Session, id: string): Promise<void> {
  if (!(await session.change({ bugs: id === "" ? [] : [id] }))) return;
  session.notice = id === "" ? "" : `The protocol now has the bug ${id}. This changes the run from its start.`;
  session.goTo(0);
}

/** What the user did: it can be taken back. */
function own(session: Session, act: Act): HTMLElement {
  const until = act.until === null || !lasts(act) ? "" : `, until ${moment(act.until)}`;
  const words = inWords(act, laneName(session.scene.run, 0));
  const remove = button("Remove", `Run again without this: ${words}`, () => void session.remove(act));
  return line(session, act.at, `${words}${until}`, remove, whatIf(session, whatIfNot(words), withoutAct(act)));
}

/** The faults of the scenario. */
function faults(session: Session): { at: number; element: HTMLElement }[] {
  const { run, last_id } = session.scene;
  const theirs = run.page.faults.filter((fault) => Number(fault.id) < last_id + 1);
  return theirs.map(({ id, words, from }) => {
    const text = label(words, 120);
    return { at: from, element: line(session, from, text, whatIf(session, whatIfNot(text), withoutFault(id))) };
  });
}

function whatIf(session: Session, title: string, change: Change): HTMLElement {
  return button("Compare without it", `${title}. Shows the run without it beside this one`, () => void session.compare(title, change));
}

function line(session: Session, at: number, words: string, ...buttons: HTMLElement[]): HTMLElement {
  const go = make("button", { type: "button", class: "link", title: "Go to this moment" }, moment(at));
  go.addEventListener("click", () => session.goTo(at));
  return make("li", {}, go, make("span", {}, words), make("span", { class: "buttons" }, ...buttons));
}
