import { CellError } from "../../base/mod.ts";
import type { PeerCaller } from "../../cluster/mod.ts";
import { keyRuleOf } from "../../schema/mod.ts";
import type { EventHub } from "./event_hub.ts";
import { type MessageCodec, type NodeCounts, QUESTIONS, type Questions } from "../peers/mod.ts";

/** The questions about this node's stored events. */
export type StoreQuestion = Exclude<keyof Questions, "news">;

/** The questions that any member may ask. */
const FOR_MEMBERS = ["counts", "delayedCounts", "compareDelayed"];

type Answers = { [Name in StoreQuestion]: (argument: Questions[Name][0]) => Promise<Questions[Name][1]> };

/** Answers for the events that this node stores: to its own commands, and to other agents. */
export class StoredEventQueries implements Answers {
  /** The ids that are being retried now. A second retry must not add them twice. */
  readonly #reviving = new Set<string>();

  constructor(private readonly hub: EventHub) {}

  async counts(): Promise<NodeCounts[]> {
    this.hub.store.assertLoaded();
    // Counted before the dead letters, so that a dying event is in one of the two numbers.
    await this.hub.store.flushed();
    const open = this.hub.core.counts().map((counts) => ({ ...counts, dead: 0 }));
    const dead = await this.hub.store.deadCounts();
    return [...open, ...dead.map((counts) => ({ ...counts, waiting: 0, running: 0, oldestMs: null }))];
  }

  async delayedCounts(): Promise<Questions["delayedCounts"][1]> {
    return await this.hub.store.delayed("counts") ?? [];
  }

  async delayed(event: string | null): Promise<Questions["delayed"][1]> {
    return await this.hub.store.delayed("list", event) ?? [];
  }

  compareDelayed(comparison: Questions["compareDelayed"][0]): Promise<string[]> {
    return this.hub.delayed.answer(comparison);
  }

  dead(id: string | null): Promise<Questions["dead"][1]> {
    return this.hub.store.dead(id);
  }

  /** The letters of a handler that is gone stay dead. */
  async retry(id: string): Promise<string[]> {
    if (this.#reviving.has(id)) return [];
    this.#reviving.add(id);
    try {
      const letters = (await this.hub.store.dead(id)).flatMap((letter) => {
        const handler = this.hub.syncer.registry.handler(letter.handler);
        // A letter has lost its place in the order, so its old key need not hold up the others.
        return handler === undefined ? [] : [{ ...letter, keyRule: keyRuleOf(handler.options) }];
      });
      if (letters.length === 0) return [];
      const { publishedAtMs, payload } = letters[0]!;
      await this.hub.add({ id, publishedAtMs, payload: payload!, jobs: letters, isRevived: true });
      return letters.map(({ handler }) => handler);
    } finally {
      this.#reviving.delete(id);
    }
  }

  /** An event with dead letters loses only these: its other handlers still get it. */
  async drop(id: string): Promise<string[]> {
    let handlers = await this.hub.store.drop(id);
    if (handlers.length === 0) handlers = await this.hub.delayed.drop(id);
    if (handlers.length === 0) this.hub.tell((core) => handlers = core.drop(id));
    await this.hub.store.flushed();
    return handlers;
  }

  ask<Name extends StoreQuestion>(question: Name, argument: Questions[Name][0]): Promise<Questions[Name][1]> {
    return (this as Answers)[question](argument);
  }

  /** Answers another agent. Dead letters hold users' data, so they are for the managers of this node. */
  async answer(requester: PeerCaller, question: string, bytes: Uint8Array): Promise<Uint8Array> {
    if (!Object.hasOwn(QUESTIONS, question)) {
      throw new CellError("UNIMPLEMENTED", `asking about events: this agent has no answer to ${question}`);
    }
    if (question === "news") {
      this.hub.tell((core) => core.onHeardOf(requester.node));
      return QUESTIONS.news[1].encode(this.hub.syncer.answer(requester.node, QUESTIONS.news[0].decode(bytes)));
    }
    if (!FOR_MEMBERS.includes(question)) requester.assertManager();
    const [argument, answer] = QUESTIONS[question as StoreQuestion] as [MessageCodec<never>, MessageCodec<unknown>];
    return answer.encode(await this.ask(question as StoreQuestion, argument.decode(bytes)));
  }
}
