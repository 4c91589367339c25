import { MINUTE, SECOND } from "../../../../base/mod.ts";
import { Random, Timeline } from "../../../../base/sim/mod.ts";
import {
  type FindingGroup,
  NO_STATE,
  NotifyCore,
  type Outcome,
  type Post,
  ROUND_MS,
  type SharedState,
} from "../mod.ts";

/** The outcome of a request that has arrived. */
export const DELIVERED: Outcome = { error: null, isAnswered: true };
/** The outcome of a request without a way to the URL. */
export const UNREACHABLE: Outcome = { error: "no answer", isAnswered: false };
/** The nodes that can send. A fourth one, "old", runs an earlier release. */
export const NAMES: readonly string[] = ["ann", "bob", "vps"];

/** Nodes with skewed clocks, which run the rounds of `NotifyNode` with random delays. They have one URL of each kind. */
export class SimulatedCluster {
  readonly random: Random;
  readonly cores = new Map<string, NotifyCore>();
  /** The problems besides outages. */
  problems: FindingGroup[] = [];
  /** The nodes on the other side of a partition. */
  apart: string[] = [];
  managed: Record<string, number> = {};
  answer: (node: string) => Outcome = () => DELIVERED;
  readonly attemptsAtMs: number[] = [];
  readonly heartbeatsAtMs: number[] = [];
  readonly #messages: string[] = [];
  readonly #disks = new Map<string, SharedState>();
  readonly #timeline = new Timeline();

  constructor(seed: number) {
    this.random = new Random(seed);
    for (const name of NAMES) this.boot(name);
    const first = this.cores.get(this.random.pick(NAMES))!;
    const kinds = ["messages", "heartbeat"] as const;
    first.merge({
      destinations: kinds.map((kind) => ({ id: kind, kind, url: "", clock: 0, error: null, told: [] })),
      removed: [],
    });
    first.elect(true);
    this.run(MINUTE + this.random.integer(0, ROUND_MS));
  }

  get senders(): string[] {
    return [...this.cores].filter(([, core]) => core.exchange.claim !== null).map(([name]) => name);
  }

  /** Returns the messages of this time, such as "+began -ended". */
  run(ms: number): string[] {
    this.#timeline.runUntil(this.#timeline.now + ms);
    return this.#messages.splice(0);
  }

  cutPower(name: string): void {
    this.#disks.set(name, this.cores.get(name)!.state);
    this.cores.delete(name);
  }

  boot(name: string): void {
    const bootMs = this.#timeline.now;
    const skewMs = this.random.integer(0, MINUTE);
    const core = new NotifyCore(this.#disks.get(name) ?? NO_STATE, {
      self: () => ({ id: name, name, managed: this.managed[name] ?? NAMES.length }),
      steadyMs: () => this.#timeline.now - bootMs,
      wallMs: () => this.#timeline.now + skewMs,
    });
    this.cores.set(name, core);
    const later = (ms: number, step: () => void): void =>
      this.#timeline.after(ms + this.random.integer(1, SECOND / 2), () => this.cores.get(name) === core && step());
    const round = (): void => {
      if (core.state.destinations.length === 0 || !core.elect(false)) return later(ROUND_MS, round);
      this.#exchange(name, core);
      later(0, () => {
        const outcomes = core.observe(this.#seenBy(name)).map((post) => [post, this.#post(name, post)] as const);
        later(0, () => {
          for (const [post, outcome] of outcomes) core.onPosted(post, outcome);
          if (outcomes.some(([{ message }, { error }]) => message && error === null)) this.#exchange(name, core);
          later(ROUND_MS, round);
        });
      });
    };
    later(0, round);
  }

  #reaches(from: string, to: string): boolean {
    return (to === "old" || this.cores.has(to)) && this.apart.includes(from) === this.apart.includes(to);
  }

  #exchange(name: string, core: NotifyCore): void {
    for (const [other, peer] of this.cores) {
      if (other === name || !this.#reaches(name, other)) continue;
      peer.onExchange(core.exchange);
      core.onExchange(peer.exchange);
    }
  }

  #seenBy(name: string): FindingGroup[] {
    const away = [...NAMES, "old"].filter((other) => !this.#reaches(name, other));
    const visible = this.problems.filter(({ nodes }) => !nodes.some((node) => away.includes(node)));
    return [...away.map((node) => problem(node, "outage", [node])), ...visible];
  }

  #post(name: string, { message }: Post): Outcome {
    if (message === undefined) {
      this.heartbeatsAtMs.push(this.#timeline.now);
      return DELIVERED;
    }
    this.attemptsAtMs.push(this.#timeline.now);
    const outcome = this.answer(name);
    const words = [...message.began.map(({ key }) => `+${key}`), ...message.ended.map(({ key }) => `-${key}`)];
    if (outcome.error === null) this.#messages.push(words.sort().join(" "));
    return outcome;
  }
}

type Level = "past" | "warning" | "problem" | "outage";

/** A problem whose title is its key. */
export function problem(key: string, level: Level = "problem", nodes: string[] = []): FindingGroup {
  const isOutage = level === "outage";
  return { key, severity: isOutage ? "problem" : level, isOutage, nodes, title: key, details: [], hides: [] };
}
