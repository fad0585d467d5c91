// The page of `splitbrain play`. Its server computes the runs.

import "../page/style.css";
import "./style.css";
import { toggleTheme } from "../page/colours";
import { button } from "../page/dom";
import { load } from "../page/load";
import { page, start } from "../page/start";
import type { Start } from "./format";
import { lessonInAddress } from "./lessons";
import { forTests, open } from "./live";

start("scenario", async () => {
  const data = await load<Start>("play", "scenario", ["splitbrain.play/1"]);
  if (data.lesson !== null && location.hash === "") history.replaceState(null, "", `#lesson=${data.lesson}`);
  const place = { element: page(), buttons: () => [button("Light or dark", "Change the colours", toggleTheme)] };
  let session = await open(data, lessonInAddress(location.hash), place);
  addEventListener("hashchange", async () => {
    const next = await open(data, lessonInAddress(location.hash), place);
    session.close();
    session = next;
  });
  return forTests(() => session);
});
