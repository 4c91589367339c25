import { answerWithin, backoffMs, NOT_REACHABLE, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { CRON_EVENT } from "../../schema/mod.ts";
import type {
  DeadLetter,
  DeadLetterPage,
  EventTotals,
  HandOverResult,
  RetriedPage,
  StoredEventsApi,
} from "../../service/agent_api/mod.ts";
import { handlerParts, LOCAL } from "../core/mod.ts";
import { type Questions, requireAnswer } from "../peers/mod.ts";
import type { DeadRow } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";
import type { StoredEventQueries, StoreQuestion } from "./stored_event_queries.ts";

/**
 * The timeout for asking a node how many events it stores. It is short, so that the question does not delay removing a
 * stolen node from the cluster.
 */
const TOTALS_MS_MAX = 2 * SECOND;
/** The delay before a drained node retries a failed hand-over. It doubles up to `AGAIN_MS_MAX`. */
const AGAIN_MS_FIRST = 5 * SECOND;
const AGAIN_MS_MAX = 60 * SECOND;

/** The agent functions that `StoredEventsService` depends on. */
export interface StoredEventsPorts {
  /** The name of this node. */
  name(): string;
  /**
   * Resolves to true once the cluster has moved its services off this drained node and `afterMs` have passed. Resolves
   * to false as soon as the node is not drained.
   */
  untilDrained(afterMs: number): Promise<boolean>;
  log(line: string): void;
}

/** Implements the agent's methods that count, list, retry or move all events of a node. */
export class StoredEventsService implements StoredEventsApi {
  #isFollowingDrain = false;

  constructor(
    private readonly hub: EventHub,
    private readonly queries: StoredEventQueries,
    private readonly ports: StoredEventsPorts,
  ) {}

  async eventTotals(node?: string): Promise<EventTotals | null> {
    if (node === undefined || node === this.hub.syncer.link?.selfId) return await this.hub.store.totals();
    const asking = this.#ask(node, "totals", null).catch(() => undefined);
    return await answerWithin(asking, TOTALS_MS_MAX) ?? this.hub.reporter.lastTotalsOf(node) ?? null;
  }

  async *handOverEvents(): AsyncGenerator<HandOverResult, void, void> {
    yield await outsideCalls(async () => {
      const result = await this.hub.handOver.run();
      if (result.problem !== null) void this.#followDrain(1);
      return result;
    });
  }

  handOverAfterDrain(): Promise<void> {
    void outsideCalls(() => this.#followDrain(0));
    return Promise.resolve();
  }

  allDeadLetters(): AsyncGenerator<DeadLetterPage, void, void> {
    return this.#ofEachNode<{ letters: DeadLetter[] }>((node, name) => this.#deadPages(node, name), { letters: [] });
  }

  async *retryDeadLetters(handlers: string[]): AsyncGenerator<RetriedPage, void, void> {
    const ids = this.hub.syncer.registry.handlers().map(({ id }) => id).filter((id) =>
      handlers.includes(handlerParts(id).handler)
    );
    yield* this.#ofEachNode<{ retried: string[] }>((node, name) => this.#retryOn(node, name, ids), { retried: [] });
  }

  /** Tries to move this drained node's events to another node until that succeeds, or the node is no longer drained. */
  async #followDrain(failures: number): Promise<void> {
    if (this.#isFollowingDrain) return;
    this.#isFollowingDrain = true;
    const warn = (problem: string): void => this.ports.log(`warn: events stay on this drained node: ${problem}`);
    try {
      let logged = "";
      while (await this.ports.untilDrained(failures === 0 ? 0 : backoffMs(failures, AGAIN_MS_FIRST, AGAIN_MS_MAX))) {
        const { problem } = await this.hub.handOver.run().catch((error) => ({ problem: toCellError(error).message }));
        if (problem === null) return;
        if (problem !== logged) warn(logged = problem);
        failures++;
      }
    } catch (error) {
      warn(toCellError(error).message);
    } finally {
      this.#isFollowingDrain = false;
      this.hub.handOver.giveUp();
    }
  }

  /**
   * Retries dead letters on a node. Schedules are retried last and separately, because they may need the Raft store.
   */
  async *#retryOn(
    node: string,
    name: string,
    ids: string[],
  ): AsyncGenerator<{ retried: string[]; problem?: string }, void, void> {
    const schedules = ids.filter((id) => handlerParts(id).event === CRON_EVENT);
    yield* this.#retryPages(node, ids.filter((id) => !schedules.includes(id)));
    for (const id of schedules) {
      try {
        yield* this.#retryPages(node, [id]);
      } catch (error) {
        yield { retried: [], problem: `${name}: ${handlerParts(id).handler}: ${toCellError(error).message}` };
      }
    }
  }

  async *#deadPages(node: string, name: string): AsyncGenerator<{ letters: DeadLetter[] }, void, void> {
    for (let after: number | null = 0; after !== null;) {
      const page: Questions["deadPage"][1] = await this.#ask(node, "deadPage", after);
      yield { letters: page.letters.map((row) => deadLetterOf(row, name)) };
      after = page.next;
    }
  }

  async *#retryPages(node: string, handlers: string[]): AsyncGenerator<{ retried: string[] }, void, void> {
    for (let sinceMs: number | null = null, fromMs = 0; handlers.length > 0;) {
      const page: Questions["retryPage"][1] = await this.#ask(node, "retryPage", { handlers, sinceMs, fromMs });
      if (page.retried.length === 0) return;
      yield { retried: page.retried.map((id) => handlerParts(id).handler) };
      ({ sinceMs, fromMs } = page);
    }
  }

  /**
   * Yields the pages of this node and of each member. Throws if this node fails; another node's error becomes an
   * `empty` page with a `problem`.
   */
  async *#ofEachNode<Page>(
    pagesOf: (node: string, name: string) => AsyncIterable<Page>,
    empty: Page,
  ): AsyncGenerator<Page & { problem: string | null }, void, void> {
    for await (const page of pagesOf(LOCAL, this.ports.name())) yield { problem: null, ...page };
    const { link } = this.hub.syncer;
    if (link === undefined) return;
    const live = new Set(link.liveMembers().map(({ id }) => id));
    for (const id of link.memberIds().difference(new Set([link.selfId]))) {
      const name = link.nameOf(id);
      try {
        if (live.has(id)) { for await (const page of pagesOf(id, name)) yield { problem: null, ...page }; }
        else if (this.hub.reporter.lastTotalsOf(id)?.dead !== 0) {
          yield { ...empty, problem: `${name}: it is ${NOT_REACHABLE}` };
        }
      } catch (error) {
        yield { ...empty, problem: `${name}: ${toCellError(error).message}` };
      }
    }
  }

  #ask<Name extends StoreQuestion>(
    node: string,
    question: Name,
    argument: Questions[Name][0],
  ): Promise<Questions[Name][1]> {
    return node === LOCAL
      ? this.queries.ask(question, argument)
      : requireAnswer(this.hub.syncer.link, node, question, argument);
  }
}

/** Converts a stored dead letter to the form of the agent's API. `node` is the name of the node that stores it. */
export function deadLetterOf(row: DeadRow, node: string): DeadLetter {
  const { id, handler, publishedAtMs, diedAtMs, attempts, code, message, payload } = row;
  const times = { publishedAt: new Date(publishedAtMs), diedAt: new Date(diedAtMs) };
  return { id, ...handlerParts(handler), node, ...times, attempts, code, error: message, payload };
}
