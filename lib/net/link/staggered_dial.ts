import { CellError, type Code, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { Link } from "./link.ts";

/** One way to an instance. */
export interface DialCandidate {
  /** A relay takes a call to the node agent at this address, which connects to the instance. */
  readonly transport: "quic" | "tls" | "relay";
  readonly host: string;
  readonly port: number;
  /** Of a relay: the id of the node at this address, where that is not the node of the instance. */
  readonly through?: string;
  /** A shorter wait than the stagger, for a candidate that either shows an open way at once or is blocked. */
  readonly headStartMs?: number;
}

/** How candidates are tried. */
export interface StaggeredDialOptions {
  /** Who is to be reached, for errors, such as "the agent of node 0a1b2c3d". */
  readonly target?: string;
  /**
   * Whether a failed candidate has told that no other one leads there either: then all are given up at once.
   * @default None has.
   */
  readonly isFinal?: (candidate: DialCandidate, error: CellError) => boolean;
  /** Gives up. */
  readonly signal?: AbortSignal;
}

/**
 * Tries one candidate. It should give up when `signal` is aborted; when it succeeds all the same, its link is destroyed. It calls
 * `onAnswer` when the way is seen to be open, and only the other process has still to do its part.
 */
export type Dial<Candidate, Dialed> = (
  candidate: Candidate,
  signal: AbortSignal,
  onAnswer: () => void,
) => Promise<Dialed>;

/** RFC 8305, section 8: the recommended delay between two attempts. */
export const STAGGER_MS = 250;
/**
 * The same behind a candidate whose way is open: other ways would wait for the same process, which is busy, and the last ones are
 * relays, which it is better to do without.
 */
export const ANSWERED_STAGGER_MS = 2 * SECOND;
/** A near machine answers a TCP connect within this time. A firewall that drops TCP costs a connection so much. */
export const TLS_HEAD_START_MS = 10 * MS;
/** Of more candidates than this the rest is not tried: two transports for a dozen addresses, and relays. */
export const CANDIDATES_MAX = 32;
/** Codes of what is not there: nobody answers, or whoever answers does not have it any more. */
const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "NOT_FOUND"]);

/**
 * `candidates` for a machine to which TLS is faster: each one over QUIC gets the one over TLS to its host in front of it, with a short
 * head start. So QUIC follows at once where TCP is dropped, and a host that does not answer at all costs one stagger.
 */
export function tlsFirst<Candidate extends DialCandidate>(candidates: readonly Candidate[]): Candidate[] {
  const rest = new Set(candidates);
  const ordered: Candidate[] = [];
  for (const candidate of rest) {
    rest.delete(candidate);
    const twin = candidate.transport === "quic"
      ? rest.values().find(({ transport, host }) => transport === "tls" && host === candidate.host)
      : undefined;
    if (twin !== undefined) {
      rest.delete(twin);
      ordered.push({ ...twin, headStartMs: TLS_HEAD_START_MS });
    }
    ordered.push(candidate);
  }
  return ordered;
}

/**
 * Connects to the first of `candidates`, best first, that can be reached (Happy Eyeballs, RFC 8305, section 5): each gets
 * a head start of STAGGER_MS before the next one, which begins at once when an attempt has failed. The others are
 * given up, and destroyed if they come through after all. Throws, when all have failed or one for all (`isFinal`), one error
 * that says of each why, with the most telling of their codes; CANCELLED by `signal`; UNAVAILABLE when there are none, or
 * when what was meant is not there any more: whether it is anywhere else is for others to say. In each, `data.started` is
 * false.
 */
export function staggeredDial<Candidate extends DialCandidate, Dialed extends Pick<Link, "destroy">>(
  candidates: readonly Candidate[],
  dial: Dial<Candidate, Dialed>,
  options: StaggeredDialOptions = {},
): Promise<Dialed> {
  return new Race(candidates.slice(0, CANDIDATES_MAX), dial, options).run();
}

class Race<Candidate extends DialCandidate, Dialed extends Pick<Link, "destroy">> {
  private readonly outcome = Promise.withResolvers<Dialed>();
  /** Attempts that are under way. */
  private readonly attempts = new Set<AbortController>();
  private readonly failures: (CellError | undefined)[] = [];
  private isOver = false;
  /** An attempt has shown an open way, and the wait for that is still to come. */
  private isAnswered = false;
  private begun = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private readonly onAbort = () =>
    this.fail(
      new CellError("CANCELLED", `${this.attempted()}: it was cancelled`, {
        cause: this.options.signal?.reason,
        data: { started: false },
      }),
    );

  constructor(
    private readonly candidates: readonly Candidate[],
    private readonly dial: Dial<Candidate, Dialed>,
    private readonly options: StaggeredDialOptions,
  ) {}

  run(): Promise<Dialed> {
    const { signal } = this.options;
    signal?.addEventListener("abort", this.onAbort, { once: true });
    if (signal?.aborted) this.onAbort();
    else this.next();
    return this.outcome.promise;
  }

  /** Tries one more, if there is one; the attempts under way go on. */
  private next(): void {
    clearTimeout(this.timer);
    const index = this.begun;
    const candidate = this.candidates[index];
    if (candidate === undefined) {
      if (this.attempts.size === 0) this.fail(this.failure());
      return;
    }
    this.begun++;
    this.nextAfter(candidate.headStartMs ?? this.takeStaggerMs());
    void this.attempt(candidate, index);
  }

  /**
   * The wait for the next candidate. An open way holds back the next one that is not QUIC: a path that passes a connect may still drop the large
   * segments of a handshake.
   */
  private takeStaggerMs(): number {
    if (!this.isAnswered || this.candidates[this.begun]?.transport === "quic") return STAGGER_MS;
    this.isAnswered = false;
    return ANSWERED_STAGGER_MS;
  }

  private nextAfter(staggerMs: number): void {
    clearTimeout(this.timer);
    if (this.isOver || this.begun === this.candidates.length) return;
    this.timer = setTimeout(() => this.next(), staggerMs);
  }

  private async attempt(candidate: Candidate, index: number): Promise<void> {
    const controller = new AbortController();
    this.attempts.add(controller);
    const onAnswer = (): void => {
      this.isAnswered = true;
      this.nextAfter(this.takeStaggerMs());
    };
    try {
      const link = await this.dial(candidate, controller.signal, onAnswer);
      this.attempts.delete(controller);
      if (this.isOver) return link.destroy();
      this.end();
      this.outcome.resolve(link);
    } catch (error) {
      this.attempts.delete(controller);
      this.isAnswered = false;
      const failure = this.failures[index] = toCellError(error, "UNAVAILABLE");
      if (this.isOver) return;
      if (this.options.isFinal?.(candidate, failure)) this.fail(this.failure());
      else this.next();
    }
  }

  private fail(error: CellError): void {
    if (this.isOver) return;
    this.end();
    this.outcome.reject(error);
  }

  private end(): void {
    this.isOver = true;
    clearTimeout(this.timer);
    this.options.signal?.removeEventListener("abort", this.onAbort);
    for (const attempt of this.attempts) attempt.abort();
  }

  private attempted(): string {
    const { target } = this.options;
    return target === undefined ? "connecting" : `connecting to ${target}`;
  }

  /** All failures in one. A refusal tells more than an address at which nobody answers. */
  private failure(): CellError {
    const failures = this.failures.filter((error) => error !== undefined);
    const [first] = failures;
    if (first === undefined) {
      return new CellError("UNAVAILABLE", `${this.attempted()}: no address is known`, { data: { started: false } });
    }
    const refusal = failures.find(({ code }) => !ABSENT.has(code));
    const each = this.candidates.flatMap(({ transport }, index) => {
      const error = this.failures[index];
      return error === undefined ? [] : [`By ${transport}: ${error.message.replace(/\.$/, "")}.`];
    });
    return new CellError(refusal?.code ?? "UNAVAILABLE", `${this.attempted()}: no way leads there. ${each.join(" ")}`, {
      retryable: refusal === undefined || failures.some(({ retryable }) => retryable),
      cause: first,
      data: { started: false },
    });
  }
}
