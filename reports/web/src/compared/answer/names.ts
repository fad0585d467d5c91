// What contenders are called in sentences.

import type { Compared } from "../format";
import { foreign, make } from "../../page/dom";
import { count, NAME } from "../../page/words";

/** How the literature writes the names of protocols that are proper names. */
const PROPER: Record<string, string> = {
  raft: "Raft",
  paxos: "Paxos",
  "multi-paxos": "Multi-Paxos",
  "fast-paxos": "Fast Paxos",
  pbft: "PBFT",
  bully: "Bully",
  ring: "Ring",
};

export class Names {
  /** By place: the value of the swept setting, if the contenders differ in nothing else. */
  private readonly sizes: Map<number, number> | null;

  constructor(private readonly data: Compared) {
    this.sizes = sizes(data);
  }

  /** The places with the smallest and the largest value of the swept setting; null without one. */
  get ends(): [number, number] | null {
    const sorted = [...(this.sizes ?? [])].sort((a, b) => a[1] - b[1]);
    return sorted.length < 2 ? null : [sorted[0]![0], sorted.at(-1)![0]];
  }

  /** A proper name stands as it is; a name from a scenario looks like one from a file. */
  of(place: number): HTMLElement {
    const { name } = this.data.contenders[place]!;
    const size = this.nodes(place);
    if (size !== null) return make("span", {}, size === 1 ? "1 node" : `${count(size)} nodes`);
    return properName(name);
  }

  /** Whether the verb after these names is that of many. */
  isMany(places: number[]): boolean {
    return places.length > 1 || (this.nodes(places[0]!) ?? 1) !== 1;
  }

  private nodes(place: number): number | null {
    return this.data.growth[0]?.key === "nodes" ? (this.sizes?.get(place) ?? null) : null;
  }
}

export function properName(name: string): HTMLElement {
  return Object.hasOwn(PROPER, name) ? make("span", {}, PROPER[name]!) : identifier(name);
}

/** A name as it stands in a file. */
export function identifier(name: string): HTMLElement {
  const made = foreign(name, NAME);
  made.className = "id";
  return made;
}

function sizes({ growth, contenders }: Compared): Map<number, number> | null {
  const [line, ...others] = growth[0]?.lines ?? [];
  if (line === undefined || others.length > 0) return null;
  const found = new Map(line.points.map(({ contender, x }) => [contender, x]));
  return contenders.every((_, place) => found.has(place)) ? found : null;
}
