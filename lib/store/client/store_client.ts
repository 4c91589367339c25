import {
  amended,
  answerWithin,
  CellError,
  certainlyNotStarted,
  formatExactDuration,
  hasReason,
  MS,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import type * as Api from "../role_api.ts";
import type { Schema } from "../../schema/mod.ts";
import { connectService } from "../../service/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { FallbackMembers, type MemberCalls } from "./fallback_members.ts";

/** The default timeout of a store call. An election takes less, and a member reports a missing leader within 5 s. */
export const STORE_TIMEOUT_MS = 10 * SECOND;
/** The time without an answer after which the call is also sent to other members. It doubles each time. */
const HEDGE_AFTER_MS = 500 * MS;
/** The number of refusals by overloaded or full members after which the call fails. */
const REFUSALS_MAX = 4;
/** A failed call is retried after a tenth of the time since its first attempt, within these bounds. */
const PAUSE_MS_MIN = 50 * MS;
const PAUSE_MS_MAX = 400 * MS;

/** The options of a `StoreClient`. */
export interface StoreClientOptions {
  /** The store's schema, with the name of its service. */
  schema: Schema;
  /** How long a call is retried while the store does not answer. @default 10_000 */
  timeoutMs?: number | undefined;
  /** The name under which the store counts these calls; none for a command. */
  callerService?: string;
}

/** The parts of the service's client that `StoreClient` uses. */
export type StoreCalls = Pick<RemoteService, "call" | "stream" | "close">;

/** The source of other members to ask when the first member does not answer. */
export type OtherMembers = Pick<FallbackMembers, "next" | "close">;

type Methods = typeof Api;
type Request<Method extends keyof Methods> = Parameters<Methods[Method]>[0];
type Answer<Method extends keyof Methods> = Awaited<ReturnType<Methods[Method]>>;

/** A client of the store that fails over between members, and whose writes are applied exactly once. */
export class StoreClient implements AsyncDisposable {
  readonly #timeoutMs: number;
  /** The requests that have no answer yet. */
  readonly #open = new Set<number>();
  #session: Promise<number> | undefined;
  #lastNumber = 0;
  /** The target that is asked first. After a failover, it is the member that answered. */
  #first: MemberCalls;

  /** `service` is a client of the store; `connect` makes one. */
  constructor(
    readonly service: StoreCalls,
    private readonly members: OtherMembers,
    { timeoutMs = STORE_TIMEOUT_MS }: Pick<StoreClientOptions, "timeoutMs"> = {},
  ) {
    this.#timeoutMs = timeoutMs;
    this.#first = service;
  }

  /** Connects to the store. Throws NOT_FOUND if no node runs one. */
  static async connect({ schema, timeoutMs, ...caller }: StoreClientOptions): Promise<StoreClient> {
    // Turn off the service client's hedging, since `ask` does its own.
    const service = await connectService(schema.name, { schema, ...caller, routing: { hedge: false } });
    return new StoreClient(service, new FallbackMembers(schema, caller), { timeoutMs });
  }

  read(request: Request<"read">): Promise<Answer<"read">> {
    return this.ask("read", request);
  }

  range(request: Request<"range">): Promise<Answer<"range">> {
    return this.ask("range", request);
  }

  /** All keys of a range, page by page, as they were at one revision. */
  async *pages(request: Request<"range">): AsyncGenerator<Answer<"range">, void, void> {
    let page = await this.range(request);
    yield page;
    while (page.has_more) {
      const after = page.items.at(-1)!.key;
      page = await this.range({ ...request, revision: page.revision, after });
      yield page;
    }
  }

  write(request: Omit<Request<"write">, "request">): Promise<Answer<"write">> {
    return this.#once("write", request);
  }

  delete(request: Omit<Request<"delete">, "request">): Promise<Answer<"delete">> {
    return this.#once("delete", request);
  }

  txn(request: Omit<Request<"txn">, "request">): Promise<Answer<"txn">> {
    return this.#once("txn", request);
  }

  /**
   * Opens the session that writes need, and returns its id. Call it early to overlap that round trip with other work.
   */
  async openSession(): Promise<number> {
    this.#session ??= this.ask("session", {}).then(({ session }) => session, (error) => {
      // Forget the failed attempt, so that the next write tries to open a session again.
      this.#session = undefined;
      throw error;
    });
    return await this.#session;
  }

  /**
   * Calls an idempotent method. If a member does not answer soon, other members are called too, and the first answer
   * wins. Throws the store's error, or after the timeout the reason why no member answered.
   */
  async ask<Method extends keyof Methods>(
    method: Method,
    request?: Request<Method>,
    timeoutMs = this.#timeoutMs,
  ): Promise<Answer<Method>> {
    const startedAtMs = performance.now();
    const untilMs = startedAtMs + timeoutMs;
    const args = request === undefined ? [] : [request];
    const answer = Promise.withResolvers<unknown>();
    let isAnswered = false;
    let refusals = 0;
    let silence = new CellError(
      "DEADLINE_EXCEEDED",
      `the store has not answered within ${formatExactDuration(timeoutMs)}`,
    );
    const attempt = async (member: MemberCalls, leftMs: number): Promise<void> => {
      try {
        answer.resolve(await member.call(method, args, { timeoutMs: leftMs }));
        if (!isAnswered) this.#first = member;
        isAnswered = true;
      } catch (error) {
        if (isSilence(error) || (isFull(error) && ++refusals < REFUSALS_MAX)) {
          // Keep a member's "no majority" diagnosis, which is more useful than a failed connection to a dead member.
          if (isFull(error) || !hasReason(silence, "no-majority")) silence = toCellError(error);
          if (this.#first === member) this.#first = this.service;
          const tookMs = performance.now() - startedAtMs;
          return await Bun.sleep(Math.min(Math.max(tookMs / 10, PAUSE_MS_MIN), PAUSE_MS_MAX));
        }
        answer.reject(error);
        isAnswered = true;
      }
    };
    let members: readonly MemberCalls[] = [this.#first];
    for (let hedgeAfterMs = HEDGE_AFTER_MS;;) {
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) throw silence;
      const attempts = Promise.all(members.map((member) => attempt(member, leftMs)));
      const isHanging = await answerWithin(
        Promise.race([attempts, answer.promise]).then(() => false),
        Math.min(hedgeAfterMs, leftMs),
        () => true,
      );
      if (isAnswered) return await answer.promise as Answer<Method>;
      members = await this.#others();
      // The timer of the deadline may fire early, and further attempts would have less than a millisecond.
      if (isHanging && leftMs <= hedgeAfterMs) throw silence;
      if (isHanging) hedgeAfterMs *= 2;
    }
  }

  /** Returns other members to ask, or the service's client if none are known. */
  async #others(): Promise<readonly MemberCalls[]> {
    const others = await this.members.next().catch(() => []);
    return others.length > 0 ? others : [this.service];
  }

  async close(): Promise<void> {
    this.members.close();
    await this.service.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Sends a write with a session and request number, so that the store applies it once despite retries. */
  async #once<Method extends "write" | "delete" | "txn">(
    method: Method,
    request: Omit<Request<Method>, "request">,
  ): Promise<Answer<Method>> {
    const session = await this.openSession();
    const number = ++this.#lastNumber;
    this.#open.add(number);
    try {
      const first_open = Math.min(...this.#open);
      return await this.ask(method, { ...request, request: { session, number, first_open } } as Request<Method>);
    } catch (error) {
      throw isSilence(error) ? unknownOutcome(toCellError(error)) : error;
    } finally {
      this.#open.delete(number);
    }
  }
}

/** Reports whether an error means that no member answered, so that another member is worth trying. */
export function isSilence(thrown: unknown): boolean {
  const error = toCellError(thrown);
  if (error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED") return true;
  // A NOT_FOUND for a call that never started means that no member is reachable at the moment.
  return error.code === "NOT_FOUND" && certainlyNotStarted(error);
}

/** Whether a member has refused because its disk or its queue of calls is full. Another member may accept. */
function isFull(error: unknown): boolean {
  const { code, retryable } = toCellError(error);
  return code === "RESOURCE_EXHAUSTED" && retryable;
}

/**
 * Adds to an error that the write's outcome is unknown: even if the last attempt did nothing, an earlier one may have
 * succeeded.
 */
function unknownOutcome(error: CellError): CellError {
  return amended(error, { message: `${error.message}. The write may or may not have been done` });
}
