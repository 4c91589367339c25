import { CellError, KeyedMutex, orElse } from "../../base/mod.ts";
import type { PeerCaller } from "../../cluster/mod.ts";
import { keyRuleOf, unknownCodec } from "../../schema/mod.ts";
import { handlerParts, jobsFor, type NewEvent } from "../core/mod.ts";
import type { DeadRow } from "../storage/mod.ts";
import { EventAdopter } from "./event_adopter.ts";
import type { EventHub } from "./event_hub.ts";
import { type MessageCodec, type NodeCounts, QUESTIONS, type Questions } from "../peers/mod.ts";

const ANY_VALUE = unknownCodec("event");

/** The names of the requests about this node's stored events. */
export type StoreQuestion = Exclude<keyof Questions, "news" | "backlog" | "numbered">;

/**
 * The requests about stored events that any member may send. The others are only for the nodes in this node's
 * `managers` setting.
 */
const FOR_MEMBERS = ["counts", "totals", "delayedCounts", "compareDelayed", "readSchedule", "offerSchedule"];

type Answers = {
  [Name in StoreQuestion]: (argument: Questions[Name][0]) => Promise<Questions[Name][1]> | Questions[Name][1];
};

/** Serves requests about the events stored on this node, from local commands and from other agents. */
export class StoredEventQueries {
  /** Serializes the retries of dead letters: two concurrent retries would add a letter twice. */
  readonly #reviving = new KeyedMutex();
  readonly #adopter: EventAdopter;
  readonly #answers: Answers = {
    counts: () => this.#counts(),
    totals: () => this.hub.store.totals(),
    delayedCounts: async () => await this.hub.store.delayed("counts") ?? [],
    delayed: async (event) => await this.hub.store.delayed("list", event) ?? [],
    compareDelayed: (comparison) => this.hub.delayed.answer(comparison),
    readSchedule: (handler) => this.hub.schedules.read(handler),
    offerSchedule: (copy) => this.hub.schedules.offer(copy),
    dead: (id) => this.hub.store.dead(id),
    deadPage: (after) => this.hub.store.deadPage(after),
    retry: (id) => this.#revive(() => this.hub.store.dead(id)),
    retryPage: (asked) => this.#retryPage(asked),
    drop: (id) => this.#drop(id),
    purge: (meant) => this.#purge(meant),
    adopt: (page) => this.#adopt(page),
    adoptDelayed: (rows) => this.#adopter.adoptDelayed(rows).then(() => null),
    adoptDead: (letters) => this.#adopter.adoptDead(letters).then(() => null),
  };

  constructor(private readonly hub: EventHub) {
    this.#adopter = new EventAdopter(hub);
  }

  async #counts(): Promise<NodeCounts[]> {
    this.hub.store.assertLoaded();
    // Count open events before dead letters, so that an event that fails in between is not missed.
    await this.hub.store.flushed();
    const open = this.hub.core.counts().map((counts) => ({ ...counts, dead: 0 }));
    const dead = await this.hub.store.deadCounts();
    const bundled = this.hub.bundled.streams.filter(({ events }) => events > 0).map(
      ({ handler, events, oldestAtMs }) => {
        const oldestMs = oldestAtMs === null ? null : Math.max(0, Date.now() - Math.floor(oldestAtMs));
        return { handler, waiting: events, running: 0, oldestMs, dead: 0 };
      },
    );
    return [...open, ...bundled, ...dead.map((counts) => ({ ...counts, waiting: 0, running: 0, oldestMs: null }))];
  }

  /** Retries one page of dead letters. A letter that fails again during the operation is not retried twice. */
  async #retryPage(asked: Questions["retryPage"][0]): Promise<Questions["retryPage"][1]> {
    const sinceMs = asked.sinceMs ?? Date.now();
    const handlers = asked.handlers.filter((id) => this.hub.syncer.registry.handler(id) !== undefined);
    let { fromMs } = asked;
    const retried = await this.#revive(async () => {
      const letters = await this.hub.store.earliestDead(handlers, sinceMs, fromMs);
      fromMs = letters.at(-1)?.publishedAtMs ?? fromMs;
      return letters;
    });
    return { retried, sinceMs, fromMs };
  }

  async #adopt(page: Questions["adopt"][0]): Promise<null> {
    await this.#adopter.adopt(page);
    // Sync the handler declarations, which this node needs to deliver the adopted events and may never have fetched.
    void this.hub.syncer.spread();
    return null;
  }

  /**
   * Drops an event and returns the affected handlers. If it has dead letters, only they are dropped, and its other
   * handlers still get it.
   */
  async #drop(id: string): Promise<string[]> {
    let handlers = await this.hub.store.drop(id);
    if (handlers.length === 0) handlers = await this.hub.delayed.drop(id);
    if (handlers.length === 0) {
      this.hub.tell((core) => handlers = core.tracker.drop(id));
      handlers = [...handlers, ...await this.hub.bundled.drop(id)];
    }
    if (handlers.length > 0) this.hub.schedules.onDropped(id);
    this.hub.reporter.schedule();
    await this.hub.store.flushed();
    return handlers;
  }

  /**
   * See `EventsApi.purgeEvents`. Purges delayed events, waiting events and dead letters in that order, which is the
   * order that an event passes through.
   */
  async #purge({ services, delayed }: Questions["purge"][0]): Promise<number> {
    const { hub } = this;
    const isMeant = (id: string): boolean => services.includes(handlerParts(id).handler.split(".")[0]!);
    let count = await hub.delayed.dropNamed(delayed);
    const jobs = hub.core.jobs().filter(({ backlog }) => isMeant(backlog.handler));
    hub.tell((core) => jobs.forEach((job) => core.tracker.release(job)));
    count += await hub.bundled.purge(isMeant);
    await hub.store.flushed();
    for (const { handler } of await hub.store.deadCounts()) {
      if (isMeant(handler)) count += await hub.store.dropDeadOf(handler);
    }
    await hub.schedules.forget(isMeant);
    hub.reporter.schedule();
    return count + jobs.length;
  }

  async ask<Name extends StoreQuestion>(question: Name, argument: Questions[Name][0]): Promise<Questions[Name][1]> {
    return await this.#answers[question](argument);
  }

  /**
   * Answers another agent's request about events. Dead letters hold users' data, so only the nodes in this node's
   * `managers` setting may read them.
   */
  async answer(requester: PeerCaller, question: string, bytes: Uint8Array): Promise<Uint8Array> {
    if (!Object.hasOwn(QUESTIONS, question)) {
      throw new CellError("UNIMPLEMENTED", `asking about events: this agent has no answer to ${question}`);
    }
    if (question === "news") {
      this.hub.tell((core) => core.onHeardOf(requester.node));
      return QUESTIONS.news[1].encode(this.hub.syncer.answer(requester.node, QUESTIONS.news[0].decode(bytes)));
    }
    if (question === "backlog") {
      this.hub.reporter.onReport(requester.node, QUESTIONS.backlog[0].decode(bytes));
      return QUESTIONS.backlog[1].encode(null);
    }
    if (question === "numbered") {
      const [events, reply] = QUESTIONS.numbered;
      return reply.encode(await this.hub.bundled.answer(requester.node, events.decode(bytes)));
    }
    if (!FOR_MEMBERS.includes(question)) requester.assertManager();
    const [argument, answer] = QUESTIONS[question as StoreQuestion] as [MessageCodec<never>, MessageCodec<unknown>];
    return answer.encode(await this.ask(question as StoreQuestion, argument.decode(bytes)));
  }

  /** Turns dead letters back into waiting events, and returns the handler of each. */
  #revive(read: () => Promise<DeadRow[]>): Promise<string[]> {
    return this.#reviving.run("", async () => {
      const events = [...Map.groupBy(await read(), ({ id }) => id)].flatMap(([id, letters]) => {
        const { publishedAtMs, payload } = letters[0]!;
        const jobs = letters.flatMap((letter) => this.#jobsOf(letter));
        return jobs.length === 0 ? [] : [{ id, publishedAtMs, payload: payload!, jobs, isRevived: true }];
      });
      await this.hub.addAll(await this.hub.schedules.revive(events));
      return events.flatMap(({ jobs }) => jobs.map(({ handler }) => handler));
    });
  }

  /**
   * Returns the delivery job that retries a dead letter, with the event's key recomputed from the handler's current
   * options. Returns no job if the handler no longer exists.
   */
  #jobsOf({ handler, key, payload }: DeadRow): NewEvent["jobs"] {
    const { registry } = this.hub.syncer;
    const options = registry.handler(handler)?.options;
    if (options === undefined) return [];
    const valueOf = (): unknown => orElse(() => ANY_VALUE.decode(payload!, 0, payload!.length), undefined);
    const job = jobsFor(registry, options.on, valueOf).find((one) => one.handler === handler);
    return [job ?? { handler, key, keyRule: keyRuleOf(options) }];
  }
}
