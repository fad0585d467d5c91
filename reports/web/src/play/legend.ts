// How to read the drawing of the cluster.

import { fold, make } from "../page/dom";

const SIGNS: [sign: string, meaning: string][] = [
  ["A filled circle", "is a leader. A dashed circle is a candidate, and it fills up as the candidate collects votes."],
  ["The arc", "around a node is the time left until its timeout. Each heartbeat from the leader resets it."],
  ["A colour", "marks one Raft term in the cluster, in the logs and on the time axis. In other protocols, it marks a view, ballot or round."],
  ["A dot", "is a message in flight, and a cross is a lost one. While the run is paused, labelled arrows show the messages of that moment."],
  ["A box", "is a client. A client that holds a lock shows the lock, its fencing token, and how long it believes that the lock will last."],
  ["c1#2", "is the second request of the client c1. In PBFT, c1#2+1~4711 is a batch of c1#2 and one more request, whose hash ends in 4711. The ballot 2.n1 is round 2 of the node n1."],
  ["A promise", "is what the protocol guarantees under the faults of this run. The seed determines every random choice, so the same seed gives the same run."],
];

export function legend(): HTMLElement {
  const element = fold("How to read the cluster", ...SIGNS.map(([sign, meaning]) => make("p", {}, make("strong", {}, sign), ` ${meaning}`)));
  element.classList.add("how");
  return element;
}
