// Shows that a command runs, and lets the user stop it.

import { button, make } from "../page/dom";
import { count, shown } from "../page/words";

export class Progress {
  private readonly bar = make("progress", { "aria-label": "Progress" });
  private readonly clock = make("span");
  private readonly words = make("span");
  private timer = 0;
  private stop = () => {};
  readonly element = make("p", { class: "progress", hidden: "" }, button("Stop", "End this command", () => this.stop()), this.bar, this.clock, this.words);

  begin(stop: () => void): void {
    this.end();
    this.stop = stop;
    this.element.hidden = false;
    this.show(0, null, "");

    // One long run reports nothing until it ends.
    const begun = performance.now();
    const tick = () => (this.clock.textContent = `Running for ${count((performance.now() - begun) / 1000)} s`);
    this.timer = setInterval(tick, 1000);
    tick();
  }

  /** `all` is null if the amount of work is unknown. */
  show(done: number, all: number | null, words: string): void {
    this.words.textContent = shown(words, 200);
    if (all === null || done === 0) this.bar.removeAttribute("value");
    else this.bar.value = done / all;
  }

  end(): void {
    clearInterval(this.timer);
    this.element.hidden = true;
  }
}
