import { answerWithin, CellError, formatExactDuration, MS, SECOND, toCellError } from "../../base/mod.ts";
import type * as Api from "../role_api.ts";
import type { Schema } from "../../schema/mod.ts";
import { NO_MAJORITY } from "../../service/agent_api/mod.ts";
import { connectService } from "../../service/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { FallbackMembers, type MemberCalls } from "./fallback_members.ts";

/** A group that has lost its leader has the next one sooner, and a member says within 5 s that there is none. */
export const STORE_TIMEOUT_MS = 10 * SECOND;
/** A member that has not answered after so long may hang: the call is made again, and later after twice as long. */
const HEDGE_AFTER_MS = 500 * MS;
/** After so many members that had no headroom, for a write or for one more call, their refusal is the answer. */
const REFUSALS_MAX = 4;
/** Between a call that failed and the next one. */
const PAUSE_MS = 50 * MS;

/** How a client of the store calls. */
export interface StoreClientOptions {
  /** What the store answers, under the name of its service. */
  schema: Schema;
  /** A call is repeated for so long while the store does not answer. @default 10_000 */
  timeoutMs?: number | undefined;
  /** The name under which the store counts these calls; none for a command. */
  callerService?: string;
}

/** What a client needs of the service. */
export type StoreCalls = Pick<RemoteService, "call" | "stream" | "close">;

/** What a client asks when the member that the service's client has chosen is silent. */
export type OtherMembers = Pick<FallbackMembers, "next" | "close">;

type Methods = typeof Api;
type Request<Method extends keyof Methods> = Parameters<Methods[Method]>[0];
type Answer<Method extends keyof Methods> = Awaited<ReturnType<Methods[Method]>>;

/** The store's methods for a client whose writes happen once, whichever members die. */
export class StoreClient implements AsyncDisposable {
  readonly #timeoutMs: number;
  /** The requests that have no answer yet. */
  readonly #open = new Set<number>();
  #session: Promise<number> | undefined;
  #lastNumber = 0;
  /** Who is asked first: after a silence, the member that has answered. */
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

  /** Throws NOT_FOUND if nobody runs a store. */
  static async connect({ schema, timeoutMs, ...caller }: StoreClientOptions): Promise<StoreClient> {
    // `ask` calls other members beside a silent one itself.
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

  /** Opens the session that the first write needs; for clients that have something else to do meanwhile. */
  async openSession(): Promise<number> {
    this.#session ??= this.ask("session", {}).then(({ session }) => session, (error) => {
      // The next write asks again.
      this.#session = undefined;
      throw error;
    });
    return await this.#session;
  }

  /**
   * Calls a method that does no harm twice. When a member is silent others are called as well, and the first answer counts: a
   * member that hangs keeps nobody waiting. Throws what the store refuses, and why there was no answer in time.
   */
  async ask<Method extends keyof Methods>(
    method: Method,
    request?: Request<Method>,
    timeoutMs = this.#timeoutMs,
  ): Promise<Answer<Method>> {
    const untilMs = performance.now() + timeoutMs;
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
          // A member's own diagnosis says more than a failed connection to one of the lost.
          if (isFull(error) || !silence.message.startsWith(NO_MAJORITY)) silence = toCellError(error);
          if (this.#first === member) this.#first = this.service;
          return await Bun.sleep(PAUSE_MS);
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
      if (isHanging) hedgeAfterMs *= 2;
      members = await this.#others();
    }
  }

  /** Other members than the one that was silent; the service's client where nobody knows any. */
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

  /** Repeats a numbered request, which the store does once. */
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

/** Whether an error says that nobody has answered: another member may. */
export function isSilence(error: unknown): boolean {
  const { code, data } = toCellError(error);
  if (code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED") return true;
  // All members are away for the moment.
  return code === "NOT_FOUND" && (data as { started?: boolean } | undefined)?.started === false;
}

/** Whether a member has refused because its disk or its queue of calls is full. Another member may accept. */
function isFull(error: unknown): boolean {
  const { code, retryable } = toCellError(error);
  return code === "RESOURCE_EXHAUSTED" && retryable;
}

/** The last attempt may say that it did nothing; an earlier one may have. */
function unknownOutcome({ code, message, data, retryable }: CellError): CellError {
  return new CellError(code, `${message}. The write may or may not have been done`, { data, retryable });
}
