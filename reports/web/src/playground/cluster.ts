// The part of the playground that shows the live page. The engine in the page computes its runs.

import { button, make } from "../page/dom";
import { type Reply, useEngine } from "../play/engine";
import { lessonInAddress, linkTo } from "../play/lessons";
import { open } from "../play/live";
import type { Session } from "../play/session";
import { askForText } from "./engine";
import type { Data } from "./format";

/** A run that takes longer than this shows a button to stop it, in milliseconds. */
const NOTICEABLE = 400;

export class Cluster {
  private readonly place = make("div");
  private readonly notice = make("p", { class: "notice", role: "alert", hidden: "" });
  private readonly waiting = make("div", { class: "waiting" });
  private readonly links: HTMLAnchorElement[];
  readonly element: HTMLElement;
  session: Session | null = null;
  /** The address of what it shows. */
  hash: string | null = null;
  private opening = new AbortController();

  constructor(
    private readonly data: Data,
    private readonly edit: (scenario: string) => void,
  ) {
    this.links = data.algorithms.map(([name, title]) => {
      const lesson = data.live.lessons.find(({ protocol }) => protocol === name)!;
      return make("a", { href: linkTo(lesson.name), title: lesson.title }, title);
    });
    const algorithms = make("p", { class: "algorithms" }, make("span", { class: "quiet" }, "Learn how it works:"), ...this.links);
    this.element = make("div", {}, algorithms, this.waiting, this.notice, this.place);
    useEngine((request, signal) => this.compute(request, signal));
  }

  /** Shows the lesson in an address, or else a scenario. */
  async show(hash: string, scenario = this.data.live.scenario): Promise<void> {
    this.opening.abort();
    const { signal } = (this.opening = new AbortController());
    const buttons = (session: Session) => [button("Edit and test this scenario", "Open this scenario in the editor, with all that you have done", () => this.edit(session.scene.scenario))];
    [this.hash, this.notice.hidden] = [hash, true];
    try {
      const session = await open({ ...this.data.live, scenario }, lessonInAddress(hash), { element: this.place, buttons }, signal);
      this.session?.close();
      this.session = session;
      const { protocol } = session.scene.run.page.head;
      this.links.forEach((link, i) => link.setAttribute("aria-current", String(this.data.algorithms[i]![0] === protocol)));
    } catch (error) {
      if (signal.aborted) return;
      this.session?.close();
      this.place.replaceChildren();
      [this.session, this.notice.hidden, this.notice.textContent] = [null, false, (error as Error).message];
    }
  }

  private async compute(text: string, signal?: AbortSignal): Promise<Reply> {
    const stop = new AbortController();
    const progress = make("p", { class: "progress" }, button("Stop", "End this run", () => stop.abort()), make("progress", { "aria-label": "Progress" }), "Computing the run …");
    const timer = setTimeout(() => this.waiting.append(progress), NOTICEABLE);
    try {
      const reply = await askForText({ kind: "watch", text, files: [] }, AbortSignal.any(signal === undefined ? [stop.signal] : [signal, stop.signal]));
      return { isRun: reply.isAnswer, text: reply.text };
    } catch (error) {
      if (signal?.aborted) throw error;
      return { isRun: false, text: stop.signal.aborted ? "The run was stopped." : (error as Error).message };
    } finally {
      clearTimeout(timer);
      progress.remove();
    }
  }
}
