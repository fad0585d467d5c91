// The files that commands have written, or that the user has opened. They last until the page is closed.

import { download } from "../page/command";
import { button, foreign, make } from "../page/dom";
import { label } from "../page/words";
import { quoted, REPORT, SCENARIO } from "./commands";
import { textOf } from "./engine";
import type { Bytes, Request } from "./format";
import type { Draft } from "./link";

/** What the buttons of a file can do. */
export interface Uses {
  command: (line: string) => void;
  edit: (text: string) => void;
  show: (path: string) => void;
}

export function isPage(path: string): boolean {
  return /\.html?$/i.test(path);
}

export class Files {
  /** The oldest comes first. */
  private readonly all = new Map<string, { content: Bytes; row: HTMLElement }>();
  private readonly list = make("ul", { tabindex: "0", "aria-label": "Files" });
  readonly element = make("section", { class: "files", hidden: "" }, make("h2", {}, "Files ", make("span", { class: "quiet" }, "Save what you need before you close the page.")), this.list);

  constructor(private readonly uses: Uses) {}

  get(path: string): Bytes | undefined {
    return this.all.get(path)?.content;
  }

  /** A file without content is removed. */
  set(path: string, content: Bytes | null): void {
    this.all.get(path)?.row.remove();
    this.all.delete(path);
    if (content !== null) {
      const row = this.row(path, content);
      this.all.set(path, { content, row });
      this.list.prepend(row);
    }
    this.element.hidden = this.all.size === 0;
  }

  /** What the engine can read. The text of the editor is the oldest file, so that `last` never means it. */
  forEngine(scenario: string): Request["files"] {
    const others = [...this.all].filter(([path]) => !isPage(path) && path !== SCENARIO);
    return [[SCENARIO, new TextEncoder().encode(scenario)], ...others.map(([path, { content }]): [string, Bytes] => [path, content])];
  }

  private row(path: string, content: Bytes): HTMLElement {
    const action = (name: string, press: () => void) => button(name, `${name} ${label(path, 80)}`, press);
    const ending = path.split(".").at(-1)!.toLowerCase();
    const failure = ending === "json" ? (failureIn(content)?.about ?? null) : null;
    const buttons: HTMLElement[] = [];
    if (failure !== null || (ending === "toml" && path.startsWith("failures/"))) {
      buttons.push(action("Replay", () => this.uses.command(`replay ${quoted(path)} ${REPORT}`)), action("Watch", () => this.uses.command(`play ${quoted(path)}`)));
    }
    if (ending === "toml") buttons.push(action("Edit", () => this.uses.edit(textOf(content))));
    if (isPage(path)) buttons.push(action("Show", () => this.uses.show(path)));
    buttons.push(action("Save", () => download(path.split("/").at(-1)!, content)));
    const kinds: Record<string, string> = path.startsWith("failures/") ? { toml: "the reduced scenario", txt: "the story of a failure" } : {};
    const about = failure ?? (Object.hasOwn(kinds, ending) ? kinds[ending]! : "");
    return make("li", {}, make("span", {}, make("code", {}, foreign(path, 120)), " ", make("span", { class: "quiet" }, about)), make("span", { class: "buttons" }, ...buttons));
  }
}

/** What the page needs of a failure file. Null if this is none. */
export function failureIn(content: Bytes): { about: string; draft: Draft } | null {
  try {
    const { protocol, verdict, scenario, seed, overrides } = JSON.parse(textOf(content));
    const draft = { text: String(scenario), seed: Number.isSafeInteger(seed) ? String(seed) : "", bug: String(overrides?.bugs?.[0] ?? "") };
    return { about: `${label(protocol, 40)} fails ${label(verdict.property, 40)}`, draft };
  } catch {
    return null;
  }
}
