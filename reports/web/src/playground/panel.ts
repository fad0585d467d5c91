// The side panel with the editor.

import { button, make } from "../page/dom";
import { Editor } from "./editor";

/** The tab remembers under this key whether the panel is open, for a reload. */
const OPEN = "splitbrain.editor";

/** What the user can do in the panel. */
export interface Editing {
  edited(text: string, before: string): void;
  save(): void;
  /** Show the result of the text. */
  apply(): void;
  editFailure(): void;
  lookUp(line: string): void;
}

export class Panel {
  readonly editor: Editor;
  readonly toggle = button("Edit", "Show or hide the text of the scenario", () => this.show(!this.isOpen, true));
  private readonly failure: HTMLElement;
  readonly element: HTMLElement;

  constructor(editing: Editing) {
    this.editor = new Editor(editing.edited);
    this.editor.element.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) editing.apply();
    });

    const apply = button("Show the result", "Show the result of this text (Ctrl+Enter)", editing.apply);
    apply.classList.add("main");
    const save = button("Save", "Save the scenario as a file, with its planted bug", editing.save);
    const faults = button("Faults", "Show all faults that a scenario can have", () => editing.lookUp("list faults"));
    const close = button("Close", "Hide the editor", () => this.show(false, true));

    const edit = button("Edit that run", "Put the scenario of the failure into the editor", editing.editFailure);
    this.failure = make("p", { class: "notice", hidden: "" }, "The page shows one run of this scenario that failed. ", edit);

    const head = make("div", { class: "bar" }, make("h1", {}, "Scenario"), apply, save, faults, close);
    this.element = make("section", { id: "panel", class: "panel", "aria-label": "Editor" }, head, this.failure, this.editor.element);
    this.toggle.setAttribute("aria-controls", "panel");
    this.show(wasOpen());
  }

  get isOpen(): boolean {
    return !this.element.hidden;
  }

  show(isOpen: boolean, movesFocus = false): void {
    this.element.hidden = !isOpen;
    this.toggle.setAttribute("aria-expanded", String(isOpen));
    rememberOpen(isOpen);

    if (movesFocus && isOpen) this.editor.focus();
    if (movesFocus && !isOpen) this.toggle.focus();
  }

  /** On a narrow screen, the panel takes the place of the result. */
  makeRoom(): void {
    if (this.isOpen && matchMedia("(max-width: 760px)").matches) this.show(false, this.element.contains(document.activeElement));
  }

  showsFailure(isSo: boolean): void {
    this.failure.hidden = !isSo;
  }
}

function wasOpen(): boolean {
  try {
    return sessionStorage.getItem(OPEN) === "true";
  } catch {
    return false;
  }
}

function rememberOpen(isOpen: boolean): void {
  try {
    sessionStorage.setItem(OPEN, String(isOpen));
  } catch {
    // A browser can refuse to store anything. The panel then starts closed.
  }
}
