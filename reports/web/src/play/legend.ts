// How to read the drawing of the cluster.

import { fold, make } from "../page/dom";

const SIGNS: [sign: string, meaning: string][] = [
  ["A full disc", "is a leader. A dashed outline is a node that wants to become the leader: it fills up with votes."],
  ["The arc", "around a node is the time for which it still waits. It gets shorter, and each heartbeat starts it again."],
  ["A colour", "stands for a term, in the cluster, in the logs and on the time axis. Other protocols have views, ballots or rounds."],
  ["A dot", "is a message on its way, and a cross is a lost one. While the run stands still, arrows name the messages of that moment."],
  ["A box", "is a client. A worker shows its lock, its fencing token and the time that it believes the lock has left."],
  ["c1#2", "is the second request of the client c1. In PBFT, c1#2+1~4711 is a batch with one more request, and the end of its hash. The ballot 2.n1 is round 2 of the node n1."],
  ["A promise", "is what the protocol guarantees under the faults of this run. The seed decides all that is random."],
];

export function legend(): HTMLElement {
  const element = fold("How to read the cluster", ...SIGNS.map(([sign, meaning]) => make("p", {}, make("strong", {}, sign), ` ${meaning}`)));
  element.classList.add("how");
  return element;
}
