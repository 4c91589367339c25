import { CellError } from "../../base/mod.ts";
import { type Answer, answerBytes } from "./answer.ts";
import type { NumberedRequest } from "./command.ts";
import { ENTRY_OVERHEAD_BYTES, SESSION_BYTES_MAX, SESSION_REQUESTS_MAX, SESSIONS_MAX } from "./store_limits.ts";

/**
 * A client's session for deduplicating requests. It is immutable: each request replaces it with a new object of the
 * same id.
 */
export interface Session {
  readonly id: number;
  /** Only this caller may use it. */
  readonly caller: string;
  /** The session ends with this lease; 0 if it has none. */
  readonly lease: number;
  /** The client's lowest unanswered request number. */
  readonly firstOpen: number;
  /** The stored answers to requests from `firstOpen` on, in the order of execution. */
  readonly answers: readonly StoredAnswer[];
}

export interface StoredAnswer {
  readonly number: number;
  readonly answer: Answer;
}

/**
 * The open sessions, with the answers that clients may request again. A session that ends never reopens, so a request
 * refused for that reason is not executed when a duplicate arrives later.
 */
export class Sessions {
  /** The sessions by id, least recently used first. */
  readonly #sessions = new Map<number, SizedSession>();
  #bytes = 0;

  /** Returns all sessions, least recently used first. */
  list(): Session[] {
    return [...this.#sessions.values()].map(({ session }) => session);
  }

  /**
   * Adds or replaces a session as the most recently used. If there are too many sessions, ends the least recently used.
   * If the stored answers are too large, ends the session with the largest, so that one client's reads cannot evict
   * other clients.
   */
  use(session: Session): void {
    this.end(session.id);
    const bytes = sessionBytes(session);
    this.#sessions.set(session.id, { session, bytes });
    this.#bytes += bytes;
    if (this.#sessions.size > SESSIONS_MAX) this.end(this.#sessions.keys().next().value!);
    while (this.#bytes > SESSION_BYTES_MAX) this.end(this.#largest());
  }

  end(id: number): void {
    const sized = this.#sessions.get(id);
    if (sized === undefined) return;
    this.#sessions.delete(id);
    this.#bytes -= sized.bytes;
  }

  /**
   * Returns the stored answer to a request, or undefined if the request is new. Throws FAILED_PRECONDITION if the
   * session has ended, or if the client has already acknowledged the answer.
   */
  answerOf(
    { session: id, number, firstOpen }: NumberedRequest,
    caller: string,
    hasLease: LeaseCheck,
  ): Answer | undefined {
    const session = this.#sessions.get(id)?.session;
    if (session === undefined || !hasLease(session.lease)) {
      this.end(id);
      throw ended(id, "with its lease, as the longest unused one, or as the one with the largest answers");
    }
    if (session.caller !== caller) {
      throw new CellError("PERMISSION_DENIED", `session ${id} belongs to ${session.caller}: open one of your own`);
    }
    const known = session.answers.find((stored) => stored.number === number);
    if (known !== undefined) return known.answer;
    if (number < session.firstOpen) {
      throw new CellError("FAILED_PRECONDITION", `request ${number} of session ${id} was answered, and acknowledged`);
    }
    if (openAnswers(session, firstOpen).length < SESSION_REQUESTS_MAX) return undefined;
    this.end(id);
    throw ended(id, `since ${SESSION_REQUESTS_MAX} answers were not acknowledged`);
  }

  /** Keeps the answer of a request that `answerOf` did not know. */
  store({ session: id, number, firstOpen }: NumberedRequest, answer: Answer): void {
    const session = this.#sessions.get(id)?.session;
    if (session === undefined) return;
    this.use({
      ...session,
      firstOpen: Math.max(session.firstOpen, firstOpen),
      answers: [...openAnswers(session, firstOpen), { number, answer }],
    });
  }

  #largest(): number {
    const all = [...this.#sessions.values()];
    return all.reduce((largest, sized) => sized.bytes > largest.bytes ? sized : largest).session.id;
  }
}

interface SizedSession {
  readonly session: Session;
  readonly bytes: number;
}

/** Reports whether a lease exists. Returns true for 0, which means no lease. */
export type LeaseCheck = (lease: number) => boolean;

function openAnswers({ answers }: Session, firstOpen: number): StoredAnswer[] {
  return answers.filter(({ number }) => number >= firstOpen);
}

function sessionBytes({ answers }: Session): number {
  return answers.reduce((sum, { answer }) => sum + answerBytes(answer), ENTRY_OVERHEAD_BYTES);
}

function ended(id: number, why: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `session ${id} has ended ${why}: this request was not done now, but an earlier copy of it may have been. ` +
      `Open a new session, and look at the keys before you repeat it`,
  );
}
