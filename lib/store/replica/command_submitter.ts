import { CellError, certainlyNotStarted, type Code, MS, SECOND, toCellError } from "../../base/mod.ts";
import { type Answer, decodeAnswer, encodeAnswer } from "../kv/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { CommandLimiter } from "./command_limiter.ts";
import { ForwardedCommandDeduplicator, type Submission } from "./forwarded_command_deduplicator.ts";
import { type Outcome, PendingProposals } from "./pending_proposals.ts";
import type { Replica } from "./replica.ts";
import { type Tag, tagCommand, tagOf } from "./command_origin_tag.ts";

/** The retry delay for a command that cannot be proposed now, as when there is no leader. */
const RETRY_MS = 20 * MS;
/** The maximum retry delay. It doubles each time that the leader refuses a command. */
const REFUSED_MS_MAX = 320 * MS;
/** How often the submitter checks for commands that have waited too long. */
const DEADLINE_CHECK_MS = 100 * MS;
/** The time without a leader after which commands fail. An election takes less, unless the majority is lost. */
const LEADERLESS_MS_MAX = 5 * SECOND;

/** The parts of `Replica` that `CommandSubmitter` uses. */
export type SubmitterReplica = Pick<
  Replica,
  "assertHeadroom" | "isLeader" | "keepAlive" | "leaderId" | "propose" | "read" | "term" | "wake"
>;

/** The dependencies of `CommandSubmitter`. */
export interface CommandSubmitterOptions {
  /**
   * Forwards commands to the leader. Returns each command's answer, or null if it was not accepted. Throws if the
   * outcome is unknown.
   */
  submit(leader: string, submission: Submission): Promise<(Uint8Array | null)[]>;
  /** Asks the leader to renew leases. See `Replica.keepAlive`. */
  keepAlive(leader: string, leases: readonly number[]): Promise<readonly number[]>;
  /** Returns the error that explains why the store does not answer, and ends with the `outcome` of the call. */
  outage(outcome: string): CellError;
  /** Whether another member knows a leader, so that a call may succeed there. */
  isLedElsewhere(): boolean;
}

/**
 * Submits clients' commands to the group so that each is applied once, across leader changes. A command that is
 * certainly lost is proposed again. For a command that may still commit, it waits until the log shows the outcome.
 */
export class CommandSubmitter {
  readonly #own = new PendingProposals();
  readonly #forwarded = new ForwardedCommandDeduplicator();
  readonly #limiter = new CommandLimiter();
  /** A random id for this run of the member. */
  readonly #origin = 1 + Math.floor(Math.random() * (Number.MAX_SAFE_INTEGER - 1));
  #lastNumber = 0;
  #unsent: Unsent | undefined;
  #leaderSeenAtMs = performance.now();
  #deadlineCheckAtMs = 0;
  #isClosing = false;
  /** Set by `pause`. New commands wait until it is resolved. */
  #pause: PromiseWithResolvers<void> | undefined;
  #end: CellError | undefined;

  constructor(private readonly replica: () => SubmitterReplica, private readonly options: CommandSubmitterOptions) {}

  /**
   * Runs a command and returns its answer. Throws UNAVAILABLE if there is no answer by `untilMs` (a `performance.now`
   * time) or no leader for some seconds, and RESOURCE_EXHAUSTED if this member leads and its disk is nearly full.
   */
  async execute(command: Uint8Array, untilMs: number): Promise<Answer> {
    this.#assertOpen();
    await this.#limiter.enter(command.length, untilMs);
    try {
      for (let refusedMs = RETRY_MS;; refusedMs = Math.min(REFUSED_MS_MAX, 2 * refusedMs)) {
        if (this.#pause !== undefined) await this.#pause.promise.then(() => this.#assertOpen());
        const answer = await this.#attempt(command, untilMs);
        if (answer !== undefined) return answer;
        if (this.replica().leaderId === undefined) refusedMs = RETRY_MS;
        await this.#waitToRetry(untilMs, refusedMs);
      }
    } finally {
      this.#limiter.leave(command.length);
    }
  }

  /** Resolves when the replica's store has every write that was acknowledged anywhere before now. Throws like `execute`. */
  async catchUp(untilMs: number): Promise<void> {
    this.#assertOpen();
    while (!await this.replica().read()) await this.#waitToRetry(untilMs);
  }

  /** Renews a lease. Returns its TTL in milliseconds, or 0 if it has ended. Throws like `execute`. */
  async keepAlive(lease: number, untilMs: number): Promise<number> {
    this.#assertOpen();
    for (;;) {
      const { isLeader, leaderId } = this.replica();
      const asked = isLeader || leaderId === undefined
        ? this.replica().keepAlive([lease])
        : this.options.keepAlive(leaderId, [lease]);
      const [timeMs] = await asked.catch(ignoreOutage) ?? [];
      if (timeMs !== undefined) return timeMs;
      await this.#waitToRetry(untilMs);
    }
  }

  /**
   * Proposes commands that another member has forwarded, if this member leads in their term. Returns each answer, or
   * null for a command that was not accepted.
   */
  async submit(submission: Submission): Promise<(Uint8Array | null)[]> {
    const replica = this.replica();
    if (!replica.isLeader || replica.term !== submission.term) return submission.commands.map(() => null);
    const refusal = refusalOf(() => replica.assertHeadroom());
    const propose = (data: Uint8Array) => refusal ?? (replica.propose(data) ? "taken" : undefined);
    const outcomes = await Promise.all(this.#forwarded.take(submission, propose));
    return outcomes.map((answer) => answer === undefined ? null : encodeAnswer(answer));
  }

  /** See `ReplicaObserver`, also for `onTerm`, `onSnapshot` and `onTurn`. */
  onCommand({ origin, number }: Tag, answer: Answer): void {
    if (origin === this.#origin) this.#own.settle(number, answer);
    else this.#forwarded.settle(origin, number, answer);
  }

  onTerm(term: number): void {
    this.#own.onTerm(term);
    this.#forwarded.onTerm(term);
  }

  onSnapshot(term: number): void {
    this.#own.onSnapshot(term);
    this.#forwarded.onSnapshot(term);
  }

  /** Whether there has been no leader for some seconds. */
  isLeaderless(nowMs: number): boolean {
    if (this.replica().leaderId !== undefined) this.#leaderSeenAtMs = nowMs;
    return nowMs - this.#leaderSeenAtMs > LEADERLESS_MS_MAX;
  }

  /** Restarts the wait for a leader, for a member that could not have heard of one before `nowMs`. */
  restartLeaderWait(nowMs: number): void {
    this.#leaderSeenAtMs = nowMs;
  }

  onTurn(nowMs: number): void {
    const { leaderId } = this.replica();
    if (leaderId !== undefined) this.#leaderSeenAtMs = nowMs;
    const unsent = this.#unsent;
    this.#unsent = undefined;
    if (unsent !== undefined && leaderId === undefined) this.#settleUntaken(unsent);
    else if (unsent !== undefined) void this.#send(leaderId!, unsent, true);
    if (nowMs < this.#deadlineCheckAtMs) return;
    this.#deadlineCheckAtMs = nowMs + DEADLINE_CHECK_MS;
    this.#own.endLate(nowMs, () => this.options.outage("it may still be done"));
    this.#limiter.endLate(this.isLeaderless(nowMs) ? Infinity : nowMs, () => this.#notDone());
  }

  /**
   * Makes new commands wait until `close`, so that the commands in flight can finish. Refusing them now would use up
   * the retries of their callers, who do not know yet that this member is stopping.
   */
  pause(): void {
    this.#pause ??= Promise.withResolvers();
  }

  /** Resolves when all commands in flight have an outcome. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#own.outcomes(), ...this.#forwarded.outcomes()]);
  }

  /** Refuses new commands, because this member no longer learns what is committed. Clients retry on another member. */
  close(): void {
    this.#isClosing = true;
    this.#pause?.resolve();
  }

  /** Fails the commands in flight with `error`, because the replica has closed and their outcome is unknown. */
  interrupt(error: CellError): void {
    this.#own.endAll(error);
  }

  /** Fails all current and future commands with `error`. */
  end(error: CellError): void {
    this.#end = error;
    this.#pause?.resolve();
    this.interrupt(error);
    this.#limiter.endLate(Infinity, () => error);
  }

  #assertOpen(): void {
    if (this.#end !== undefined) throw this.#end;
    if (!this.#isClosing) return;
    throw ownRefusal(new CellError("UNAVAILABLE", "this member is being stopped", { retryable: true }));
  }

  async #attempt(command: Uint8Array, untilMs: number): Promise<Outcome> {
    if (this.#end !== undefined) throw this.#end;
    const replica = this.replica();
    const { isLeader, leaderId, term } = replica;
    if (isLeader) replica.assertHeadroom();
    const number = ++this.#lastNumber;
    const data = tagCommand({ origin: this.#origin, number }, command);
    if (leaderId === undefined || (isLeader && !replica.propose(data))) return undefined;
    if (!isLeader) this.#forward(term, data);
    try {
      return await this.#own.add(number, term, untilMs);
    } finally {
      this.#own.forget(number);
    }
  }

  /** Queues a command for the leader. Commands from one turn of the event loop are sent in one batch. */
  #forward(term: number, data: Uint8Array): void {
    if (this.#unsent !== undefined && this.#unsent.term !== term) {
      this.#settleUntaken(this.#unsent);
      this.#unsent = undefined;
    }
    this.#unsent ??= { term, commands: [] };
    this.#unsent.commands.push(data);
    this.replica().wake();
  }

  async #send(leader: string, { term, commands }: Unsent, isFirst: boolean): Promise<void> {
    try {
      const answers = await this.options.submit(leader, { term, first_open: this.#own.first, commands });
      for (const [index, answer] of answers.entries()) {
        const { number } = tagOf(commands[index]!);
        if (answer !== null) this.#own.settle(number, decodeAnswer(answer));
        // Trust "not accepted" only on the first attempt: the leader may have forgotten that it accepted an earlier
        // copy.
        else if (isFirst) this.#own.settle(number, undefined);
      }
    } catch (error) {
      if (isFirst && certainlyNotStarted(toCellError(error))) this.#settleUntaken({ term, commands });
      else await this.#sendAgain({ term, commands });
    }
  }

  /**
   * Resends commands that the leader may already have, to learn their outcome. Once the term has changed, the log shows
   * the outcome instead.
   */
  async #sendAgain({ term, commands }: Unsent): Promise<void> {
    for (;;) {
      await Bun.sleep(RETRY_MS);
      const open = commands.filter((data) => this.#own.get(tagOf(data).number) !== undefined);
      if (open.length === 0 || this.#end !== undefined) return;
      const { leaderId, term: termNow } = this.replica();
      if (termNow !== term) return;
      if (leaderId !== undefined) return await this.#send(leaderId, { term, commands: open }, false);
    }
  }

  /** Marks commands as not accepted, so that `execute` retries them under new numbers. */
  #settleUntaken({ commands }: Unsent): void {
    for (const data of commands) this.#own.settle(tagOf(data).number, undefined);
  }

  async #waitToRetry(untilMs: number, waitMs = RETRY_MS): Promise<void> {
    this.#assertOpen();
    const now = performance.now();
    if (this.isLeaderless(now) || now + waitMs >= untilMs) throw this.#notDone();
    await Bun.sleep(waitMs);
  }

  #notDone(): CellError {
    const error = this.options.outage("nothing was done");
    return this.options.isLedElsewhere() ? ownRefusal(error) : error;
  }
}

interface Unsent {
  readonly term: number;
  readonly commands: Uint8Array[];
}

/** The error codes for a missing or busy leader. Only these are retried. */
const OUTAGES: ReadonlySet<string> = new Set(
  ["UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"] satisfies Code[],
);

/** Runs `check`, and returns its error as a "refused" answer; undefined if it does not throw. */
function refusalOf(check: () => void): Answer | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    const { code, message } = toCellError(error);
    return { kind: "refused", code, message };
  }
}

function ignoreOutage(error: unknown): undefined {
  if (!OUTAGES.has(toCellError(error).code)) throw error;
}
