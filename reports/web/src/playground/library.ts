// The scenarios that the page offers: lessons, free clusters and examples.

import { label } from "../page/words";
import type { Data, Offer } from "./format";
import type { Source } from "./state";

export interface Listed {
  source: Source;
  title: string;
}

export class Library {
  constructor(readonly data: Data) {}

  offer(algorithm: string | null): Offer | undefined {
    return this.data.offers.find((offer) => offer.algorithm === algorithm);
  }

  titleOf(algorithm: string): string {
    return this.data.algorithms.find(([name]) => name === algorithm)?.[1] ?? algorithm;
  }

  /** Throws an error with a message for the user if the page has no such scenario. */
  text(source: Source): string {
    if (source.kind === "own") return source.text;

    const { live, examples } = this.data;
    let text: string | undefined;
    if (source.kind === "lesson") text = live.lessons.find(({ name }) => name === source.name)?.scenarios[Number(source.next)];
    if (source.kind === "cluster") text = live.lessons.find(({ protocol }) => protocol === source.name)?.cluster;
    if (source.kind === "example") text = examples.find(({ name }) => name === source.name)?.text;

    if (text === undefined) throw new Error(`This page has no ${source.kind} called ${label(source.name, 80)}. Choose one from the lists above.`);
    return text;
  }

  /** The example with random faults, in which the page searches for the bugs of an algorithm. */
  search(algorithm: string | null): Source | undefined {
    const offer = this.offer(algorithm);
    return offer && { kind: "example", name: offer.search };
  }

  isSearch(source: Source): boolean {
    return source.kind === "example" && this.data.offers.some((offer) => offer.search === source.name);
  }

  /** Whether the text of an example is what matters. */
  invitesChanges(source: Source): boolean {
    return source.kind === "example" && this.data.offers.some((offer) => offer.examples.some(([name]) => name === source.name));
  }

  lessons(algorithm: string): Listed[] {
    const own = this.data.live.lessons.filter(({ protocol }) => protocol === algorithm);
    return own.map(({ name, question }) => ({ source: { kind: "lesson", name, next: false }, title: question }));
  }

  /** The scenarios of an algorithm under their headings. */
  groups(algorithm: string): [heading: string, listed: Listed[]][] {
    const offer = this.offer(algorithm);
    if (offer === undefined) return [];

    const example = (name: string, title: string): Listed => ({ source: { kind: "example", name }, title });
    const short: Offer["examples"] = [[offer.search, "Random faults"], ...offer.examples];
    const free: Listed = { source: { kind: "cluster", name: algorithm }, title: "A sandbox for your own faults" };
    const more = this.data.examples.filter(({ name, algorithms }) => algorithms.includes(algorithm) && short.every(([other]) => other !== name));
    const topics = [...new Set(more.map(({ group }) => group))];
    const ofTopic = (topic: string) => more.filter(({ group }) => group === topic).map(({ name, title }) => example(name, title));

    return [
      ["Lessons", this.lessons(algorithm)],
      ["Try it yourself", [free, ...short.map(([name, title]) => example(name, title))]],
      ...topics.map((topic): [string, Listed[]] => [`More: ${topic}`, ofTopic(topic)]),
    ];
  }
}
