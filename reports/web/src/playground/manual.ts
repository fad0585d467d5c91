// The dialogs Manual and Install. They work without a network, and link to the manual if it stands beside the page.

import { command } from "../page/command";
import { button, make } from "../page/dom";
import type { Data } from "./format";

const TERMS: [term: string, meaning: string][] = [
  ["Scenario", "describes a cluster, its clients and its faults. Edit shows its text."],
  ["Seed", "is the number of a run. It determines every random choice, so the same seed gives the same run."],
  ["Promise", "is what an algorithm guarantees under the faults of a run. If one fails, the verdict is Broken, unless the scenario demonstrates this failure."],
  ["Watch", "shows one run. Click a node, a link or a message to inject a fault."],
  ["Run", "runs the scenario with many seeds, and checks each run."],
  ["Find a bug", "adds random faults, and shrinks a failure to a short counterexample. To see it work, plant a bug: switch on a known mistake in the algorithm."],
  ["Compare", "runs another algorithm, or the variants of a scenario, on the same seeds."],
];

const LOOK_UP = ["list faults", "explain crash", "explain operations", "explain network", "explain expect", "explain variants", "explain raft", "list bugs", "help"];

export interface Dialog {
  element: HTMLDialogElement;
  opener: HTMLButtonElement;
}

export function manual(lookUp: (line: string) => void): Dialog {
  const terms = TERMS.map(([term, meaning]) => make("li", {}, make("strong", {}, term), ` ${meaning}`));
  const commands = LOOK_UP.map((line) =>
    button(line, `Run this command: ${line}`, () => {
      made.element.close();
      lookUp(line);
    }),
  );

  const made = dialog(
    "Manual",
    "How this page works",
    make("p", {}, "splitbrain finds bugs in distributed systems. It simulates a cluster with crashes, partitions and other faults, and checks every run. All of it runs in this page."),
    make("ul", {}, ...terms),
    make("p", {}, "These commands describe what a scenario can contain:"),
    make("p", { class: "commands" }, ...commands),
    pageOfManual("The whole manual", "SUMMARY", "contents"),
  );
  return made;
}

export function install({ rust, repository }: Data): Dialog {
  const needs = `You need Rust ${rust} or newer, and a C compiler. The build takes about ten minutes.`;
  const source = "There is no download yet. splitbrain is built from its repository, which has this page as docs/playground.html. Get the repository from the place where you got the page, and run this in it:";

  return dialog(
    "Install",
    "Install splitbrain",
    make("p", {}, "The installed program also tests your own programs and containers, has more algorithms, and uses all cores."),
    make("p", {}, repository === null ? `${needs} ${source}` : needs),
    command(`cargo install --locked ${repository === null ? "--path ." : `--git ${repository} splitbrain`}`, "installs splitbrain"),
    make("p", {}, "Then save a scenario or a failure from this page, and run it. The same seed gives the same run:"),
    command("splitbrain run scenario.toml", "runs a scenario"),
    command("splitbrain replay failure.toml", "repeats a failure"),
    pageOfManual("Platforms and packages", "guides/install", "guides/install"),
  );
}

/** The page stands in the published book, in the folder `docs` of the repository, or alone. */
function pageOfManual(title: string, source: string, inBook: string): HTMLElement {
  const isInBook = location.protocol !== "file:" || location.pathname.endsWith("/book/playground.html");
  const isInDocs = location.pathname.endsWith("/docs/playground.html");

  const file = `docs/${source}.md`;
  if (!isInBook && !isInDocs) return make("p", {}, `${title}: see `, make("code", {}, file), " in the repository.");

  const href = isInDocs ? `${source}.md` : `${inBook}.html`;
  return make("p", {}, make("a", { href, target: "_blank", rel: "noopener" }, title), " is also in the repository: ", make("code", {}, file));
}

function dialog(name: string, title: string, ...content: HTMLElement[]): Dialog {
  const id = `${name.toLowerCase()}-title`;
  const close = button("Close", "Close this window", () => element.close());
  const element = make("dialog", { class: "manual", "aria-labelledby": id }, make("div", { class: "head" }, make("h2", { id }, title), close), ...content);

  return { element, opener: button(name, title, () => element.showModal()) };
}
