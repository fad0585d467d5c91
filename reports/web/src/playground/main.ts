// The playground: the live page, an editor and the command line in one file.

import "../page/style.css";
import "../play/style.css";
import "./style.css";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { forTests } from "../play/live";
import type { Data } from "./format";
import { Playground } from "./playground";

start("simulator", async () => {
  const playground = new Playground(await load<Data>("playground", "simulator", ["splitbrain.playground/1"]));
  page().replaceChildren(...playground.elements);

  // A link can start a long command, so the page is ready before its result.
  playground.track(playground.follow());
  addEventListener("hashchange", () => playground.track(playground.follow()));

  const live = forTests(() => playground.views.cluster.session!);
  return { ...live, isIdle: () => playground.pending === 0, exitCode: () => playground.code };
});
