// Finds the few claims that answer "which one do I take?". Each claim stands for a panel of the page.

import type { Compared } from "../format";
import { count, counted } from "../../page/words";
import { type Check, checkOf, faultsOf } from "./checks";
import { WORDINGS, type Wording, wordingOf } from "./measures";
import type { Names } from "./names";
import { type Result, Results } from "./results";
import { measureOf } from "./select";

export interface Claim {
  /** The places of the contenders that it is about, and whether it speaks for them. */
  who: number[];
  isGood: boolean;
  /** Whether it is true of no others. */
  isOnly?: boolean;
  /** The verb for one and for many, and the words that are a link to the panel with this id. */
  verb: [one: string, many: string];
  link: string;
  panel: string;
  /** The names of those that they are compared with; empty if this is clear. */
  as?: number[];
}

/** At most this many claims make the answer, in at most this many sentences. */
const CLAIMS = 3;
const SENTENCES = 2;

export const CHECKS = "checks";
export const ALIKE = "alike";
const LATENCY = "latency.p50";

export function panelOf(measure: string): string {
  return `measure-${measure.replace(/[^a-z0-9]+/g, "-").slice(0, 60)}`;
}

/** Claims grouped by sentence: those of one sentence are about the same contenders. */
export function answer(data: Compared, names: Names, shown: Result[]): Claim[][] {
  const checks = data.contenders.map(checkOf);
  const { ends } = names;
  const first = survival(data, checks);
  const isNew = ({ measure }: Result) => shown.every((one) => one.measure !== wordingOf(measure)!.like);
  const told = shown.filter(hasWording).filter(isNew).sort((a, b) => importance(a) - importance(b));
  const latency = shown.some(({ measure }) => measure === LATENCY) ? panelOf(LATENCY) : ALIKE;
  const others = ends === null ? choice(told) : sweep(data, ends, told, latency);
  const isBroken = (place: number) => checks[place]!.state === "broken";
  const start = harm(data, checks) ?? (first === null ? [] : [first]);
  if (!checks.some((_, place) => isBroken(place))) return sentences([...start, ...others]);
  // The advantages of a broken protocol do not matter.
  const useful = told.map(bestOf).filter(({ who }) => !who.some(isBroken));
  return sentences([...start, ...keepers(checks), ...useful]);
}

/** Who causes a harm that a protocol has declared, and who prevents it. */
function harm({ contenders, declared = [] }: Compared, checks: Check[]): Claim[] | null {
  const isChecked = (name: string) => contenders.every(({ properties }) => properties.some((one) => one.property === name));
  const harms = declared.flatMap(({ headline }) => (headline?.kind === "harm" ? [headline] : []));
  const found = harms.find(({ property }) => isChecked(property));
  if (found === undefined || checks.some(({ state }) => state === "broken")) return null;
  const which = (fails: boolean): number[] =>
    checks.flatMap(({ properties }, place) => (properties.includes(found.property) === fails ? [place] : []));
  const [unsafe, safe] = [which(true), which(false)];
  if (unsafe.length === 0 || safe.length === 0) return null;
  return [
    { who: unsafe, isGood: false, verb: ["lets", "let"], link: `${found.noun} through`, panel: CHECKS },
    { who: safe, isGood: true, verb: ["stops", "stop"], link: "them", panel: CHECKS },
  ];
}

function keepers(checks: Check[]): Claim[] {
  const who = checks.flatMap(({ state }, place) => (state === "passed" ? [place] : []));
  const verb: Claim["verb"] = ["passes", "pass"];
  return who.length === 0 ? [] : [{ who, isGood: true, verb, link: "all checks", panel: CHECKS }];
}

/** Who broke a promise, or who failed a check that others passed. */
function survival(data: Compared, checks: Check[]): Claim | null {
  const which = (...states: Check["state"][]) =>
    checks.flatMap(({ state }, place) => (states.includes(state) ? [place] : []));
  const claim = { panel: CHECKS, isGood: false };
  const broken = which("broken");
  if (broken.length > 0) {
    const on = broken.length === 1 ? ` on ${count(checks[broken[0]!]!.seeds)} of ${counted(data.count, "seed")}` : "";
    return { ...claim, who: broken, verb: ["breaks", "break"], link: `a promise${on}` };
  }
  const [failed, passed] = [which("failed"), which("passed")];
  if (failed.length === 0 || passed.length === 0) return null;
  if (isTradeOff(data) && failed.every((place) => checks[place]!.properties.includes("linearizable")))
    return { ...claim, who: passed, isGood: true, isOnly: true, verb: ["stays", "stay"], link: "linearizable" };
  if (passed.length <= failed.length)
    return { ...claim, who: passed, isGood: true, isOnly: true, verb: ["survives", "survive"], link: faultsOf(data) };
  const properties = new Set(failed.flatMap((place) => checks[place]!.properties));
  const [only] = properties;
  const link = properties.size === 1 ? `the check ${only!.slice(0, 40)}` : `${count(properties.size)} checks`;
  return { ...claim, who: failed, verb: ["fails", "fail"], link };
}

/** Where such a measure is compared, failing a check that is not promised can be a choice. */
export function isTradeOff({ expected, declared = [] }: Compared): boolean {
  const traded = declared.filter(({ headline }) => headline !== null && headline.kind !== "cost");
  return traded.some(({ measure }) => expected.some((one) => measureOf(one) === measure));
}

/** The advantage of the best in the most important measure, then what the others cost. */
function choice([first, ...rest]: Differing[]): Claim[] {
  if (first === undefined) return [];
  const best = bestOf(first);
  const costs = rest.map(timesOf);
  // The second claim is the next measure with a factor, or a further advantage of the same contenders.
  const second = costs.find(({ who, as }) => as !== undefined || String(who) === String(best.who));
  // The third shows the other side of the first.
  const isOther = ({ who, isGood }: Claim) => !isGood && who.every((place) => best.who.includes(place));
  const third = costs.find((claim) => claim !== second && isOther(claim));
  return [best, second, third].filter((claim) => claim !== undefined);
}

/** What the largest of many sizes costs, compared with the smallest. `panel` shows the latency. */
function sweep(data: Compared, [small, large]: [number, number], shown: Result[], panel: string): Claim[] {
  const results = new Results(data, [small, large]);
  const found = shown.map(({ measure }) => results.of(measure)).filter((one) => one !== null);
  const claims = found.filter(hasWording).map((result) => (result.worst[0] === large ? timesOf(result) : bestOf(result)));
  const latency = results.of(LATENCY);
  const isSame = latency !== null && latency.medians[large] !== null && latency.worst.length === 0;
  const same: Claim = { who: [large], isGood: true, verb: ["answers", "answer"], link: "about as fast", panel };
  const about = claims.filter(({ who }) => who[0] === large).slice(0, 2);
  return [...(isSame && about.length > 0 ? [same] : []), ...about].map((claim) => ({ ...claim, as: [small] }));
}

type Differing = Result & { apart: NonNullable<Result["apart"]> };

function importance({ measure }: Result): number {
  return Object.keys(WORDINGS).indexOf(measure);
}

function hasWording(result: Result): result is Differing {
  return result.apart !== null && wordingOf(result.measure) !== null;
}

function bestOf({ measure, best, among }: Differing): Claim {
  const [one, many, most, more] = wordingOf(measure)!.best;
  return { who: best, isGood: true, verb: [one, many], link: among > 2 ? most : more, panel: panelOf(measure) };
}

/** `5.5 times as many messages`; without a factor, the advantage of the best. */
function timesOf(result: Differing): Claim {
  const { measure, best, worst, apart, among } = result;
  const told: Wording = wordingOf(measure)!;
  if (apart.times === null || apart.times[0] === 0) return bestOf(result);
  const [one, many, rest] = told.times;
  const isMore = told.better === "more";
  const link = rest.replace("{n}", multiple(isMore ? 1 / apart.times[0] : apart.times[0]));
  const isClear = best.length + worst.length === among;
  const [who, as] = isMore ? [best, worst] : [worst, best];
  return { who, isGood: isMore, verb: [one, many], link, panel: panelOf(measure), as: isClear ? [] : as };
}

/** A factor in words, with two digits: `5.5`, `16`. */
export function multiple(times: number): string {
  return times >= 9.95 ? count(times) : String(Number(times.toFixed(1)));
}

/** Brings claims about the same contenders together, and leaves out what would make the answer long. */
function sentences(claims: Claim[]): Claim[][] {
  const found: Claim[][] = [];
  let many = 0;
  for (const claim of claims) {
    const same = found.find(([first]) => String(first!.who) === String(claim.who));
    if (many === CLAIMS || (same === undefined && found.length === SENTENCES)) continue;
    if (same === undefined) found.push([claim]);
    else same.push(claim);
    many++;
  }
  return found.map((one) => one.sort((a, b) => Number(b.isGood) - Number(a.isGood)));
}
