import { type CellError, type Code, MS, notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import type { Link } from "./link.ts";

/** One transport and address at which an instance may be reachable. */
export interface DialCandidate {
  /** The transport to use. "relay" calls the node agent at this address, which connects to the instance. */
  readonly transport: "quic" | "tls" | "relay";
  readonly host: string;
  readonly port: number;
  /** For a relay: the id of the node at this address, if that is not the instance's node. */
  readonly through?: string;
  /**
   * A delay shorter than `STAGGER_MS` before the next attempt, for a candidate that either answers at once or is
   * blocked.
   */
  readonly headStartMs?: number;
}

/** The options of `staggeredDial`. */
export interface StaggeredDialOptions {
  /** Names the destination in errors, such as "the agent of node 0a1b2c3d". */
  readonly target?: string;
  /**
   * Whether a candidate's error shows that all others will fail too. All attempts are then aborted.
   * @default No error is final.
   */
  readonly isFinal?: (candidate: DialCandidate, error: CellError) => boolean;
  /**
   * Whether a failed candidate may work in a moment. It is then tried again every `REPEAT_MS`, for as long as another
   * one's first attempt hangs. @default Each is tried once.
   */
  readonly isRepeated?: (candidate: DialCandidate, error: CellError) => boolean;
  /** The delay after a candidate has called `onAnswer`, before any other. @default see `ANSWERED_STAGGER_MS` */
  readonly answeredMs?: number;
  /** Cancels the dial. */
  readonly signal?: AbortSignal;
}

/**
 * Connects to one candidate. It should stop when `signal` aborts; if it succeeds anyway, its link is destroyed. It
 * calls `onAnswer` once the network path is known to work and only the peer's handshake is outstanding.
 */
export type Dial<Candidate, Dialed> = (
  candidate: Candidate,
  signal: AbortSignal,
  onAnswer: () => void,
) => Promise<Dialed>;

/** RFC 8305, section 8: the recommended delay between two attempts. */
export const STAGGER_MS = 250;
/**
 * The delay after a candidate whose network path works. It is long because other candidates would wait for the same
 * busy process, and the last ones are relays, which are best avoided.
 */
export const ANSWERED_STAGGER_MS = 2 * SECOND;
/**
 * The head start of TLS over QUIC. A nearby machine answers a TCP connect within this time; if a firewall drops TCP,
 * only this time is lost.
 */
export const TLS_HEAD_START_MS = 10 * MS;
/** The pause before a candidate that `isRepeated` is tried again. */
const REPEAT_MS = 150 * MS;
/** The maximum number of candidates to try: enough for a dozen addresses with two transports, plus relays. */
export const CANDIDATES_MAX = 32;
/** The error codes which mean that nobody answers, or that the instance is no longer there. */
const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "NOT_FOUND"]);

/**
 * Reorders `candidates` for a machine to which TLS is faster. Each QUIC candidate is preceded by the TLS candidate for
 * the same host, with a short head start. So QUIC follows quickly if TCP is dropped, and an unreachable host costs only
 * one stagger delay.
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
 * Connects to the first reachable candidate, trying them in order (Happy Eyeballs, RFC 8305, section 5). Each attempt
 * starts STAGGER_MS after the previous one, or as soon as an attempt fails. The losers are aborted, and destroyed if
 * they still connect.
 *
 * If all fail, or one failure `isFinal`, throws one error that lists each reason and has the most specific code. Throws
 * CANCELLED if `signal` aborts. Throws UNAVAILABLE if there are no candidates or the instance is gone, since it may
 * exist elsewhere. In every error, `data.started` is false.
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
  private readonly repeats: ReturnType<typeof setTimeout>[] = [];
  private isOver = false;
  /** Whether an attempt has called `onAnswer`, and the longer delay for it has not been applied yet. */
  private isAnswered = false;
  private begun = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private readonly onAbort = () =>
    this.fail(
      notStartedError("CANCELLED", `${this.attempted()}: it was cancelled`, { cause: this.options.signal?.reason }),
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

  /** Starts the next attempt, if any. Running attempts continue. */
  private next(): void {
    clearTimeout(this.timer);
    const index = this.begun;
    const candidate = this.candidates[index];
    if (candidate === undefined) {
      if (this.candidates.every((_, index) => this.failures[index] !== undefined)) this.fail(this.failure());
      return;
    }
    this.begun++;
    this.nextAfter(candidate.headStartMs ?? this.takeStaggerMs());
    void this.attempt(candidate, index);
  }

  /**
   * Returns the delay before the next candidate. The longer delay after an answer never applies to QUIC: a path that
   * passes a TCP connect may still drop the large segments of a handshake.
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
      this.nextAfter(this.options.answeredMs ?? this.takeStaggerMs());
    };
    try {
      const link = await this.dial(candidate, controller.signal, onAnswer);
      this.attempts.delete(controller);
      if (this.isOver) return link.destroy();
      this.end();
      this.outcome.resolve(link);
    } catch (error) {
      this.attempts.delete(controller);
      const isFirst = this.failures[index] === undefined;
      if (isFirst) this.isAnswered = false;
      const failure = this.failures[index] = toCellError(error, "UNAVAILABLE");
      if (this.isOver) return;
      if (this.options.isFinal?.(candidate, failure)) return this.fail(this.failure());
      if (this.options.isRepeated?.(candidate, failure)) {
        this.repeats[index] = setTimeout(() => void this.attempt(candidate, index), REPEAT_MS);
      }
      if (isFirst) this.next();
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
    this.repeats.forEach((timer) => clearTimeout(timer));
    this.options.signal?.removeEventListener("abort", this.onAbort);
    for (const attempt of this.attempts) attempt.abort();
  }

  private attempted(): string {
    const { target } = this.options;
    return target === undefined ? "connecting" : `connecting to ${target}`;
  }

  /** Combines all failures into one error. The code of a refusal is preferred to that of an unreachable address. */
  private failure(): CellError {
    const failures = this.failures.filter((error) => error !== undefined);
    const [first] = failures;
    if (first === undefined) {
      return notStartedError("UNAVAILABLE", `${this.attempted()}: no address is known`);
    }
    const refusal = failures.find(({ code }) => !ABSENT.has(code));
    const each = this.candidates.flatMap(({ transport }, index) => {
      const error = this.failures[index];
      return error === undefined ? [] : [`By ${transport}: ${error.message.replace(/\.$/, "")}.`];
    });
    return notStartedError(
      refusal?.code ?? "UNAVAILABLE",
      `${this.attempted()}: every address failed. ${each.join(" ")}`,
      { retryable: refusal === undefined || failures.some(({ retryable }) => retryable), cause: first },
    );
  }
}
