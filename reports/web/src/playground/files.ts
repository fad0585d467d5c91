// The files that commands have written, or that the user has opened. They last until the page is closed.

import { download } from "../page/command";
import { button, fold, foreign, make } from "../page/dom";
import { label } from "../page/words";
import { quoted, REPORT, SCENARIO } from "./commands";
import { textOf } from "./engine";
import type { Bytes, Request } from "./format";

/** What the buttons of a file can do. */
export interface Uses {
  command: (line: string) => void;
  edit: (text: string) => void;
  show: (path: string) => void;
}

function isPage(path: string): boolean {
  return /\.html?$/i.test(path);
}

export class Files {
  /** The oldest comes first. */
  private readonly all = new Map<string, { content: Bytes; row: HTMLElement }>();
  private readonly list = make("ul", { tabindex: "0", "aria-label": "Files" });
  readonly element = fold("Files", make("p", { class: "quiet" }, "Save what you need before you close the page."), this.list);

  constructor(private readonly uses: Uses) {
    this.element.hidden = true;
    this.element.classList.add("files");
    this.element.addEventListener("toggle", () => this.element.open && this.element.scrollIntoView({ block: "nearest" }));
  }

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

  /** What the engine can read. The texts of the page are the oldest files, so that `last` never means them. */
  forEngine(scenario: string, pinned: [name: string, text: string] | null): Request["files"] {
    const files: Request["files"] = [[SCENARIO, new TextEncoder().encode(scenario)]];
    if (pinned !== null) files.push([pinned[0], new TextEncoder().encode(pinned[1])]);

    const own = files.map(([path]) => path);
    for (const [path, { content }] of this.all) {
      if (!isPage(path) && !own.includes(path)) files.push([path, content]);
    }
    return files;
  }

  /** Whether a command line names a file that exists only in this page. */
  isReadBy(line: string): boolean {
    const words = line.split(/\s+/);
    return words.includes("last") || [...this.all.keys()].some((path) => !isPage(path) && line.includes(path));
  }

  /** A list of the failure files among these paths, with their buttons. Null if there is none. */
  failures(paths: string[]): HTMLElement | null {
    const rows: HTMLElement[] = [];
    for (const path of new Set(paths)) {
      const content = this.get(path);
      if (content !== undefined && path.endsWith(".json") && failureIn(content) !== null) rows.push(this.row(path, content));
    }

    return rows.length === 0 ? null : make("div", { class: "found" }, make("p", {}, "These failures were found so far:"), make("ul", {}, ...rows));
  }

  private row(path: string, content: Bytes): HTMLElement {
    const action = (name: string, press: () => void) => button(name, `${name} ${label(path, 80)}`, press);
    const ending = path.split(".").at(-1)!.toLowerCase();
    const failure = ending === "json" ? failureIn(content) : null;
    const buttons: HTMLElement[] = [];
    if (failure !== null || (ending === "toml" && path.startsWith("failures/"))) {
      buttons.push(action("Replay", () => this.uses.command(`replay ${quoted(path)} ${REPORT}`)), action("Watch", () => this.uses.command(`play ${quoted(path)}`)));
    }
    if (ending === "toml") buttons.push(action("Edit", () => this.uses.edit(textOf(content))));
    if (isPage(path)) buttons.push(action("Show", () => this.uses.show(path)));
    buttons.push(action("Save", () => download(path.split("/").at(-1)!, content)));
    const kinds: Record<string, string> = path.startsWith("failures/") ? { toml: "the shrunk scenario", txt: "the counterexample" } : {};
    const about = failure ?? (Object.hasOwn(kinds, ending) ? kinds[ending]! : "");
    return make("li", {}, make("span", {}, make("code", {}, foreign(path, 120)), " ", make("span", { class: "quiet" }, about)), make("span", { class: "buttons" }, ...buttons));
  }
}

/** What a failure file is about. Null if this is none. */
function failureIn(content: Bytes): string | null {
  try {
    const { protocol, verdict } = JSON.parse(textOf(content));
    return `${label(protocol, 40)} fails ${label(verdict.property, 40)}`;
  } catch {
    return null;
  }
}
