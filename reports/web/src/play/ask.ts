// Lets the user ask the cluster something as a client.

import { make } from "../page/dom";
import { laneName } from "../run/describe";
import type { Session } from "./session";

/** The most nodes in the list. For a further one, the user ends the request with `@ n101`. */
const MOST_NODES = 100;

export function asking(session: Session): { element: HTMLDialogElement; open: () => void } {
  const choices = make("datalist", { id: "requests" });
  const request = make("input", { name: "request", list: "requests", required: "", autocomplete: "off", maxlength: "200" });
  const { run } = session.scene;
  const nodes = run.nodes.slice(0, MOST_NODES).map((lane) => make("option", { value: ` @ ${laneName(run, lane)}` }, laneName(run, lane)));
  const receiver = make("select", { name: "receiver" }, make("option", { value: "" }, "the node that a client would choose"), ...nodes);
  const cancel = make("button", { type: "button" }, "Cancel");
  const form = make(
    "form",
    { method: "dialog" },
    make("h2", { id: "ask-title" }, "Send a request as a client"),
    make("label", {}, "Request ", request, choices),
    make("label", {}, "Send it to ", receiver),
    make("p", { class: "actions" }, make("button", { class: "main" }, "Send"), cancel),
  );
  const element = make("dialog", { class: "ask", "aria-labelledby": "ask-title" }, form);
  cancel.addEventListener("click", () => element.close());
  form.addEventListener("submit", () => {
    void session.act([{ verb: "ask", request: request.value.trim() + receiver.value }]);
    session.play(true);
  });
  const open = () => {
    const { requests } = session.scene;
    choices.replaceChildren(...requests.map((value) => make("option", { value })));
    // A write shows more than a read.
    if (request.value === "") request.value = requests.find((one) => !/^(get|read|status|audit|leader)\b/.test(one)) ?? requests[0] ?? "";
    element.showModal();
    request.select();
  };
  return { element, open };
}
