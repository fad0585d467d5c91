// What the user does to the cluster. The engine turns each act into a line of the scenario.

/** The address of a node, from 0, or of a client, from CLIENT. */
export type Address = number;

const CLIENT = 2 ** 31;

/** The address of a lane of the run: nodes come first. */
export function addressOf(lane: number, nodes: number): Address {
  return lane < nodes ? lane : CLIENT + lane - nodes;
}

export type Deed =
  | { verb: "crash" | "wipe" | "restart" | "pause"; nodes: Address[] }
  /** It lasts for ever. Without `how`, the node lies in all ways that its protocol knows. */
  | { verb: "lie"; nodes: Address[]; how?: string }
  | { verb: "cut"; sides: [Address[], Address[]] }
  | { verb: "slow"; sides: [Address[], Address[]]; by: string }
  | ({ verb: "lose" } & Message)
  | ({ verb: "delay" | "repeat"; by: string } & Message)
  | { verb: "ask"; request: string };

/** A single message: the `nth` on its link from the time of the act on. */
interface Message {
  from: Address;
  to: Address;
  nth: number;
}

/** A deed at a time. Deeds that last end at `until`, or when all faults heal. */
export type Act = Deed & {
  /** From 1. It determines the random choices of the act, and is never used again. */
  id: number;
  /** In nanoseconds; for a message, when it was sent. */
  at: number;
  until: number | null;
};

/** Whether a deed lasts, so that the user can end it. */
export function lasts({ verb }: Deed): boolean {
  return ["crash", "wipe", "pause", "cut", "slow"].includes(verb);
}

/** `first` is the name of the first node. Programs call it n0. */
export function inWords(deed: Deed, first: string): string {
  const from = first === "n0" ? 0 : 1;
  const name = (address: Address) => (address < CLIENT ? `n${address + from}` : `c${address - CLIENT + 1}`);
  const names = (addresses: Address[]) => addresses.map(name).join(" ");
  switch (deed.verb) {
    case "crash": return `${names(deed.nodes)} crashes`;
    case "wipe": return `${names(deed.nodes)} crashes and loses its disk`;
    case "restart": return `${names(deed.nodes)} restarts`;
    case "pause": return `${names(deed.nodes)} pauses`;
    case "lie": return `${names(deed.nodes)} turns Byzantine${deed.how === undefined ? "" : ` (${deed.how})`}`;
    case "cut": return `no messages between ${names(deed.sides[0])} and ${names(deed.sides[1])}`;
    case "slow": return `messages between ${names(deed.sides[0])} and ${names(deed.sides[1])} take ${deed.by} longer`;
    case "lose": return `a message from ${names([deed.from])} to ${names([deed.to])} is lost`;
    case "delay": return `a message from ${names([deed.from])} to ${names([deed.to])} is ${deed.by} late`;
    case "repeat": return `a message from ${names([deed.from])} to ${names([deed.to])} arrives twice`;
    case "ask": return `you send the request: ${deed.request}`;
  }
}
