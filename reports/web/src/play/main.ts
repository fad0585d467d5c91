// The page of `splitbrain play`. Its server computes the runs.

import "../page/style.css";
import "./style.css";
import { toggleTheme } from "../page/colours";
import { button, make } from "../page/dom";
import { load } from "../page/load";
import { page, start } from "../page/start";
import { label } from "../page/words";
import { lessonInAddress, lessonLink } from "./address";
import { type Choice, Refused } from "./engine";
import type { Start } from "./format";
import { forTests, open } from "./live";
import { recalled, remember } from "./remembered";

start("scenario", async () => {
  const data = await load<Start>("play", "scenario", ["splitbrain.play/1"]);
  if (data.lesson !== null && location.hash === "") history.replaceState(null, "", lessonLink(data.lesson));

  const lessons = make("select", { "aria-label": "Lesson", class: "lessons" });
  const theme = button("Light or dark", "Change the colours", toggleTheme);
  const element = make("div");
  page().classList.add("screen");
  page().replaceChildren(make("nav", { class: "top", "aria-label": "Lessons" }, make("strong", {}, "splitbrain"), lessons, theme), element);

  let listed = "";
  const show = async (signal?: AbortSignal) => {
    const opened = await open(data, { ...inAddress(data), ...recalled(data) }, { element }, signal);
    remember(data, opened);
    offerLessons(lessons, data, opened.scene.run.page.head.protocol);
    lessons.value = listed = opened.choice.lesson === null ? location.hash : lessonLink(opened.choice.lesson);
    return opened;
  };

  let session = await show();
  let opening = new AbortController();

  // The run on the screen goes on until there is another one, because the server may have stopped.
  const follow = async () => {
    opening.abort();
    const { signal } = (opening = new AbortController());
    try {
      const opened = await show(signal);
      session.close();
      session = opened;
    } catch (error) {
      if (signal.aborted) return;
      lessons.value = listed;
      session.notice = error instanceof Refused ? error.message : String(error);
      session.play(false);
    }
  };

  addEventListener("hashchange", follow);
  lessons.addEventListener("change", () => {
    if (lessons.value === location.hash) void follow();
    else location.hash = lessons.value;
  });
  return forTests(() => session);
});

/** A lesson, the free cluster of a protocol, or else the scenario of the command. */
function inAddress({ lessons }: Start): Partial<Choice> {
  const free = lessons.find(({ protocol }) => location.hash === clusterLink(protocol));

  return lessonInAddress(location.hash) ?? (free === undefined ? {} : { scenario: free.cluster });
}

function clusterLink(protocol: string): string {
  return `#cluster=${protocol}`;
}

/** The lessons of the current protocol come first. */
function offerLessons(select: HTMLSelectElement, { lessons, lesson }: Start, current: string): void {
  select.replaceChildren();
  if (lesson === null) select.append(make("option", { value: "" }, "Your scenario, or choose a lesson …"));

  for (const protocol of new Set([current, ...lessons.map((one) => one.protocol)])) {
    const own = lessons.filter((one) => one.protocol === protocol);
    if (own.length === 0) continue;

    const options = own.map(({ name, question }) => make("option", { value: lessonLink(name) }, label(question, 80)));
    const free = make("option", { value: clusterLink(protocol) }, `Sandbox: ${protocol} with your own faults`);
    select.append(make("optgroup", { label: protocol }, ...options, free));
  }
}
