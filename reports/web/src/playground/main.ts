// The playground: the live page, an editor and the command line in one file. The address chooses what is shown.

import "../page/style.css";
import "../play/style.css";
import "./style.css";
import { toggleTheme } from "../page/colours";
import { download } from "../page/command";
import { button, make } from "../page/dom";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { linkTo } from "../play/lessons";
import { forTests } from "../play/live";
import { Bench } from "./bench";
import { Cluster } from "./cluster";
import type { Data } from "./format";
import { draftIn, isLink } from "./link";

const EDIT = "#edit";
/** A scenario that a command has sent to the cluster. */
const WATCH = "#watch";

start("simulator", async () => {
  const data = await load<Data>("playground", "simulator", ["splitbrain.playground/1"]);
  const cluster = new Cluster(data, (text) => {
    bench.replace({ text, seed: "", bug: "" });
    location.hash = EDIT;
  });
  const bench: Bench = new Bench(data, (scenario, lesson) => {
    location.hash = lesson === null ? WATCH : linkTo(lesson);
    void cluster.show(location.hash, scenario);
  });
  const [watching, editing] = [make("a", { href: "#" }, "Watch and learn"), make("a", { href: EDIT }, "Edit and test")];
  const name = make("span", {}, make("strong", {}, "splitbrain"), " ", make("span", { class: "quiet" }, data.version));
  const licences = button("Licences", "Save the licences of the code in this page", () => download("licences.txt", data.licences));
  const top = make("nav", { class: "top", "aria-label": "Parts of the page" }, name, watching, editing, licences, button("Light or dark", "Change the colours", toggleTheme));

  const follow = async () => {
    let { hash } = location;
    if (isLink(hash) || (hash === WATCH && cluster.hash !== WATCH)) {
      // A reload then shows the user's changes, and not the scenario of the link again.
      history.replaceState(null, "", EDIT);
      if (isLink(hash)) await draftIn(hash).then((draft) => bench.replace(draft), (error: Error) => bench.say(error.message));
      hash = EDIT;
    }
    const isEditing = hash === EDIT;
    [cluster.element.hidden, bench.element.hidden] = [isEditing, !isEditing];
    watching.setAttribute("aria-current", String(!isEditing));
    editing.setAttribute("aria-current", String(isEditing));
    if (isEditing) {
      document.title = "splitbrain playground";
      cluster.session?.play(false);
    } else {
      watching.href = hash || "#";
      if (cluster.hash !== hash) await cluster.show(hash);
    }
  };
  cluster.element.hidden = bench.element.hidden = true;
  page().replaceChildren(top, cluster.element, bench.element);
  addEventListener("hashchange", () => void follow());
  await follow();
  return { ...forTests(() => cluster.session!), commands: () => bench.terminal.ended, exitCode: () => bench.terminal.code };
});
