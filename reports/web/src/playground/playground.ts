// The playground has one state. Each choice of the user changes it, and each part of the page shows it.

import { copied, download } from "../page/command";
import { toggleTheme } from "../page/colours";
import { button, make } from "../page/dom";
import type { Choice } from "../play/engine";
import { Bar } from "./bar";
import { FAILURE, quoted, REPORT, SCENARIO } from "./commands";
import { Files } from "./files";
import type { Data } from "./format";
import { keep, kept } from "./kept";
import { Library } from "./library";
import { install, manual } from "./manual";
import { onDrop, openFiles } from "./opened";
import { Panel } from "./panel";
import { afterClicks, beforeClicks, type Prepared, withPlantedBug } from "./prepared";
import { Seeds } from "./seeds";
import { addressOf, hasClicks, NO_CLICKS, NO_OPTIONS, OPENING, opensEditor, type Source, type State, stateIn, type View, withoutFailure } from "./state";
import { type Outcome, Terminal } from "./terminal";
import { pageOf, Views } from "./views";

/** The pause in typing after which the scenario is checked, in milliseconds. */
const PAUSE = 250;
/** The most results that the page keeps for Back. */
const RESULTS = 8;

const NOT_STORED = "The browser does not store this text. Save it as a file before you close the page.";

export class Playground {
  private readonly library: Library;
  private readonly files: Files;
  private readonly terminal: Terminal;
  private readonly panel: Panel;
  private readonly seeds = new Seeds((seeds) => this.go({ ...seeds, ...(this.state.view === "compare" ? {} : withoutFailure(this.state)) }));
  private readonly bar: Bar;
  private readonly notice = make("p", { class: "notice", role: "alert", hidden: "" });
  readonly views: Views;
  readonly elements: HTMLElement[];

  private state = OPENING;
  /** The scenario of the state, as far as it is known. */
  private prepared: Prepared | null = null;
  /** The latest results, by the address of their state. Going back to such a state runs nothing. */
  private readonly results = new Map<string, Outcome>();
  /** Ends the work for the state before this one. */
  private work = new AbortController();
  private addressed: Promise<void> = Promise.resolve();
  /** For tests: how many requests of the user are not done, and the exit code of the last command. */
  pending = 0;
  code: number | null = null;

  constructor(data: Data) {
    const typed = (line: string) => this.track(this.typed(line));
    const lookUp = (line: string) => {
      this.terminal.element.open = true;
      typed(line);
    };

    this.library = new Library(data);
    this.files = new Files({ command: typed, edit: (text) => this.edit(text), show: (path) => this.showFile(path) });
    this.terminal = new Terminal(this.files, typed);
    this.panel = new Panel({
      edited: (text, before) => this.track(this.edited(text, before)),
      save: () => this.track(this.save()),
      apply: () => this.refresh(),
      editFailure: () => this.edit(this.state.failure),
      lookUp,
    });
    this.views = new Views(this.library, this.terminal, this.files, {
      go: (changes) => this.go(changes),
      clicked: (choice) => this.track(this.clicked(choice)),
      openEditor: () => this.panel.show(true, true),
    });

    const chooser = make("input", { type: "file", multiple: "", hidden: "" });
    chooser.addEventListener("change", () => this.track(this.open([...chooser.files!]).then(() => void (chooser.value = ""))));
    const open = button("Open", "Open a scenario, a failure file from CI, or a table of round-trip times", () => chooser.click());
    const share = button("Share", "Copy a link to what you see", () => void this.share());
    const dialogs = [manual(lookUp), install(data)];
    const choosing = {
      algorithm: (name: string) => this.chooseAlgorithm(name),
      source: (source: Source) => this.chooseSource(source),
      bug: (bug: string) => this.go({ bug, ...withoutFailure(this.state) }),
      side: (side: string) => this.go({ side, clicks: NO_CLICKS }),
      view: (view: View) => this.chooseView(view),
    };
    this.bar = new Bar(this.library, choosing, [this.panel.toggle, open, share, ...dialogs.map(({ opener }) => opener), chooser]);

    const theme = button("Light or dark", "Change the colours", toggleTheme);
    const licences = button("Licences", `Save the licences of splitbrain ${data.version} and of its libraries`, () => download("licences.txt", data.licences));
    const last = make("div", { class: "bar last" }, this.seeds.element, theme, licences, make("span", { class: "quiet" }, data.version));
    const window = make("div", { class: "window" }, this.bar.element, this.notice, make("div", { class: "work" }, this.views.element, this.panel.element));
    this.elements = [window, make("div", { class: "folds" }, this.terminal.element, this.files.element, last), ...dialogs.map(({ element }) => element)];
    onDrop(window, (files) => this.track(this.open(files)));
  }

  /** Shows the state in the address. */
  async follow(): Promise<void> {
    const { hash } = location;
    this.say("");
    try {
      const named = await stateIn(hash);
      if (named !== null) this.library.text(named.source);
      this.state = named ?? (opensEditor(hash) ? this.keptState() : OPENING);
    } catch (error) {
      this.say((error as Error).message);
    }

    if (opensEditor(hash)) this.panel.show(true);
    await this.show();
  }

  track(work: Promise<void>): void {
    this.pending++;
    void work.finally(() => this.pending--);
  }

  /** The text that the user has edited last, or else the first example. */
  private keptState(): State {
    const [draft] = kept();
    if (draft === undefined) return { ...OPENING, source: { kind: "example", name: this.library.data.examples[0]!.name } };

    return { ...OPENING, source: { kind: "own", text: draft.text }, seed: draft.seed, bug: draft.bug };
  }

  /** Changes the state as a new step in the history of the browser, and shows it. */
  private go(changes: Partial<State>): void {
    this.say("");
    this.panel.makeRoom();
    this.set({ command: "", ...changes }, "pushState");
    this.track(this.show());
  }

  private set(changes: Partial<State>, how: "pushState" | "replaceState"): void {
    const state = (this.state = { ...this.state, ...changes });

    // Packing takes a moment, and the addresses must keep their order.
    this.addressed = this.addressed.then(async () => {
      const address = await addressOf(state);
      if (address !== location.hash) history[how](null, "", address);
    }).catch(() => this.say("This scenario is too long for the address of the page. Save it as a file."));
    this.track(this.addressed);
  }

  private chooseAlgorithm(name: string): void {
    const source = this.state.view === "find" ? this.library.search(name)! : this.library.lessons(name)[0]!.source;
    this.go({ ...NO_OPTIONS, source });
  }

  private chooseSource(source: Source): void {
    const { view, bug, rival } = this.state;
    const isShort = source.kind === "lesson" || source.kind === "cluster";
    if (this.library.invitesChanges(source)) this.panel.show(true);

    // A search goes on with its bug in another example.
    if (view === "find" && !isShort) this.go({ ...NO_OPTIONS, source, bug });
    else this.go({ ...NO_OPTIONS, source, rival, view: view === "find" ? "watch" : view });
  }

  private chooseView(view: View): void {
    const { state, prepared } = this;
    const isAgain = view === state.view;
    if (isAgain) this.results.clear();

    // Find a bug shows the failure that it has found. A second press starts again, and so does that of Run.
    const hasStory = state.failure !== "" && !state.isControl && !hasClicks(state);
    if (view === "find" && prepared !== null && (isAgain || !hasStory)) {
      const bug = isAgain && hasStory && this.library.isSearch(state.source) ? "" : state.bug;
      this.go(this.views.next.search({ ...state, bug }, prepared.checked));
    } else if (view === "run" && isAgain) {
      this.go({ ...withoutFailure(state), seed: "" });
    } else {
      this.go(isAgain ? {} : { view, seeds: "" });
    }
  }

  /** Computes the result of the state again. */
  private refresh(): void {
    this.results.clear();
    this.go({});
  }

  /** Ends all work for the state before, and returns the signal for the new work. */
  private begin(): AbortSignal {
    this.work.abort();
    this.work = new AbortController();
    return this.work.signal;
  }

  private async show(): Promise<void> {
    const signal = this.begin();
    const hadFocus = this.views.element.contains(document.activeElement);
    this.terminal.cancel();
    this.views.cluster.session?.close();
    this.bar.showView(this.state);

    try {
      const { before, after } = await this.describe(signal);
      if (this.state.view === "watch") await this.views.watch(this.state, before, this.state === OPENING, signal);
      else await this.showResult(after, signal);
    } catch (error) {
      if (!signal.aborted) this.views.refuse((error as Error).message);
    }

    // The button that the user has pressed may be gone.
    if (hadFocus && !signal.aborted && document.activeElement === document.body) {
      this.views.element.querySelector<HTMLElement>(":scope > :not([hidden]) button:not([hidden], .progress *)")?.focus();
    }
  }

  /** Reads the scenario of the state, and shows it in the bar and in the editor. */
  private async describe(signal: AbortSignal): Promise<{ before: Prepared; after: Prepared }> {
    const before = await beforeClicks(this.state, this.library, this.files, signal);
    const { bugs, choices } = before.checked;
    const isUnknown = choices !== null && this.state.bug !== "" && bugs.every(([id]) => id !== this.state.bug);
    if (isUnknown) {
      this.say("This scenario has no bug of the chosen name, so none is planted.");
      this.set({ bug: "" }, "replaceState");
    }

    const after = await afterClicks(this.state, before, this.files, signal);
    this.prepared = after;
    this.bar.show(this.state, this.state.view === "watch" ? before.checked : after.checked);
    this.seeds.show(this.state, after.checked);

    const { editor } = this.panel;
    if (editor.text !== after.text.replace(/\r\n?/g, "\n")) editor.text = after.text;
    editor.mark(this.state.failure === "" ? after.checked.problems : []);
    this.panel.showsFailure(this.state.failure !== "" && !this.state.isControl && this.state.view !== "compare");
    return { before, after };
  }

  private async showResult(prepared: Prepared, signal: AbortSignal): Promise<void> {
    const { state, views } = this;
    if (views.asksForBug(state)) return views.offerBugs(prepared.checked);

    const known = this.results.get(await addressOf(state));
    signal.throwIfAborted();
    if (known !== undefined) this.terminal.restore(known);

    const outcome = known ?? (await views.run(state, prepared));
    if (outcome === null || signal.aborted) return;
    this.code = outcome.code;
    views.showOutcome(outcome, state, prepared.checked);

    const failure = pageOf(outcome)?.run?.failure?.scenario;
    const adopted = failure !== undefined && state.failure === "" ? this.adopt(failure, prepared.text, signal) : null;
    await this.remember(outcome);
    await adopted;
  }

  /** Keeps the result of the state for Back. */
  private async remember(outcome: Outcome): Promise<void> {
    if (outcome.code !== null) this.results.set(await addressOf(this.state), outcome);
    if (this.results.size > RESULTS) this.results.delete(this.results.keys().next().value!);
  }

  /** A failure becomes the state, so that each view shows this run. `text` is the scenario in which it was found. */
  private async adopt(failure: string, text: string, signal: AbortSignal): Promise<void> {
    this.set(this.withFailure(failure, text), "replaceState");
    await this.describe(signal);
  }

  private withFailure(failure: string, text: string): Partial<State> {
    const source: Source = hasClicks(this.state) ? { kind: "own", text } : this.state.source;
    return { source, failure, isControl: false, clicks: NO_CLICKS, command: "" };
  }

  private async clicked({ acts, without, seed }: Choice): Promise<void> {
    const clicks = { acts, without };
    if (seed !== null) return this.go({ clicks, seed: String(seed), ...withoutFailure(this.state) });

    this.set({ clicks }, hasClicks(this.state) ? "replaceState" : "pushState");
    const signal = this.begin();
    await this.describe(signal).catch((error: Error) => void (signal.aborted || this.say(error.message)));
  }

  private async edited(text: string, earlier: string): Promise<void> {
    const signal = this.begin();
    const { seed, bug, source, view, failure, command } = this.state;
    this.terminal.cancel();
    this.views.cluster.session?.close();
    this.say(keep({ text, seed, bug, at: Date.now() }, earlier) ? "" : NOT_STORED);

    // Back leads to whatever the new text drops.
    const isOnlyText = source.kind === "own" && failure === "" && command === "" && !hasClicks(this.state);
    this.set({ source: { kind: "own", text }, failure: "", command: "", clicks: NO_CLICKS }, isOnlyText ? "replaceState" : "pushState");
    this.bar.showView(this.state);

    if (view !== "watch") this.views.outdate(() => this.refresh());
    await new Promise((done) => setTimeout(done, PAUSE));

    try {
      const { before } = await this.describe(signal);
      if (view !== "watch") return;

      if (before.checked.choices === null) this.views.outdate(() => this.refresh());
      else await this.views.watch(this.state, before, false, signal);
    } catch (error) {
      if (!signal.aborted) this.views.refuse((error as Error).message);
    }
  }

  /** Shows a scenario by itself. A search would add faults to it, and a comparison may run another one. */
  private edit(text: string): void {
    this.go({ ...NO_OPTIONS, source: { kind: "own", text }, view: this.state.view === "watch" ? "watch" : "run" });
    this.panel.show(true, true);
  }

  private async save(): Promise<void> {
    const { text } = this.panel.editor;
    download(SCENARIO, await withPlantedBug(text, this.state.bug, this.files).catch(() => text));
  }

  /** Runs a command of the user. If it has a verdict or a report, it becomes the state. */
  private async typed(line: string): Promise<void> {
    const text = this.panel.editor.text;

    // The command of the view ends here.
    if (!this.views.result.progress.element.hidden) this.views.result.say("Stopped by the command that you typed.");
    const pinned = this.state.failure === "" ? null : (this.prepared?.pinned ?? null);
    const outcome = await this.terminal.run(line, this.files.forEngine(text, pinned));
    if (outcome === null) return;
    this.code = outcome.code;

    if (outcome.watched !== null) {
      const { lesson: name, scenario } = outcome.watched;
      scrollTo(0, 0);
      return this.go({ ...NO_OPTIONS, view: "watch", source: name === null ? { kind: "own", text: scenario } : { kind: "lesson", name, next: false } });
    }

    const page = pageOf(outcome);
    if (page === undefined) this.terminal.element.scrollIntoView({ block: "nearest" });
    else scrollTo(0, 0);
    if (outcome.code === null || (page === undefined && outcome.verdicts.length === 0)) return;

    // A failure repeats without the command, and without the files that this has read.
    const failure = page?.run?.failure?.scenario;
    let changes: Partial<State> = { command: line };
    if (failure !== undefined) {
      const isOfOther = !line.includes(SCENARIO) && !line.includes(FAILURE);
      changes = isOfOther ? { ...NO_OPTIONS, source: { kind: "own", text: failure }, failure } : this.withFailure(failure, text);
    }

    this.set({ view: "run", command: "", ...changes }, "pushState");
    await this.remember(outcome);
    await this.show();
  }

  private showFile(path: string): void {
    this.begin();
    this.views.reveal(this.views.result);
    this.views.result.showFile(path, this.files.get(path)!);
    this.views.result.offer();
    scrollTo(0, 0);
  }

  private async open(chosen: File[]): Promise<void> {
    try {
      const { scenario, failure } = await openFiles(chosen, this.files);
      if (failure === undefined) return scenario === undefined ? this.refresh() : this.edit(scenario);

      await this.typed(`replay ${quoted(failure)} ${REPORT}`);
      // Without a report, the text says what is wrong with the file.
      if (this.code !== 0 && this.code !== 1) this.terminal.element.open = true;
    } catch (error) {
      this.say((error as Error).message);
    }
  }

  private async share(): Promise<void> {
    this.set({}, "replaceState");
    await this.addressed;

    const field = make("input", { readonly: "", "aria-label": "The link", value: location.href });
    const isLocal = location.protocol === "file:";
    const where = isLocal ? " It points to a file on this computer. Others can use it by appending the part that starts with # to the address of their own copy." : "";
    const lacks = this.files.isReadBy(this.state.command) ? " Your command uses a file of this page, which the link does not contain." : "";
    this.say(`${(await copied(location.href)) ? "The link is copied." : "Copy this link."}${lacks}${where}`, field);
    field.select();
  }

  private say(text: string, ...more: HTMLElement[]): void {
    this.notice.hidden = text === "";
    this.notice.replaceChildren(text, ...more);
  }
}
