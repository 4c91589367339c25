import { CellError, MIB, MinHeap } from "../../base/mod.ts";
import { RETRIES, RETRY_MS_MAX, retryDelayMs } from "../../schema/mod.ts";
import { Backlog, type Job, type OpenEvent } from "./backlog.ts";
import type { EventHost, JobProgress, StoreChange, StoredJob, WaitingEvent } from "./driver_interfaces.ts";
import { CRASHES_MAX, SUSPECT_CRASHES, WAITING_BYTES_MAX, WAITING_EVENTS_MAX } from "./event_limits.ts";
import { INTERRUPTED, type Outcome } from "./peer_channel_messages.ts";
import { PublisherQuota } from "./publisher_quota.ts";

/** The delay before a job is resent after an instance has refused it for lack of headroom. */
const REFUSED_MS = 200;

/** An event to add to the `JobTracker`. */
export interface NewEvent {
  readonly id: string;
  readonly publishedAtMs: number;
  readonly payload: Uint8Array;
  readonly jobs: readonly (Pick<StoredJob, "handler" | "key" | "keyRule"> & Partial<Omit<JobProgress, "dueAtMs">>)[];
  /** Whether the event is a retried dead letter of the handlers in `jobs`. */
  readonly isRevived: boolean;
  /**
   * Whether another node has handed the event over. It then runs before this node's own events, since its publisher may
   * have moved here.
   */
  readonly isAdopted?: boolean;
  /**
   * The row of the bundled event that this one replaces. One transaction adds the one and deletes the other. Such an
   * event is no repetition even if its id is known, since an event has a row for each handler.
   */
  readonly bundledRow?: number;
  /** The publishing service, or the far node that sent the event; undefined if a user published the event directly. */
  readonly publisher?: string | undefined;
}

type Then = (error?: CellError) => void;

/**
 * Tracks each event that this node stores: writes it to disk, schedules retries, and ends its jobs as done or as dead
 * letters.
 */
export class JobTracker {
  /** The backlog of each handler that has jobs. */
  readonly backlogs = new Map<string, Backlog>();
  readonly #resting = new MinHeap<Job>((one, other) => one.dueMs < other.dueMs);
  /** The stored events by id. `waiting` holds the callbacks that wait for the disk write, and is null after it. */
  readonly #published = new Map<string, { event: OpenEvent; waiting: Then[] | null }>();
  readonly #shares = new PublisherQuota();
  #sequence = 0;
  #adoptedSequence = Number.MIN_SAFE_INTEGER;
  #events = 0;
  #bytes = 0;
  /**
   * Whether disk writes are succeeding. If so, an event is delivered in parallel with its write. Otherwise delivery
   * waits for the write, so that an event that cannot be stored does not run.
   */
  #isDiskSound = false;
  #heldEvents = 0;
  #isBehindFarNode: (job: Job) => boolean = () => false;

  constructor(private readonly host: EventHost, stored: Iterable<WaitingEvent>) {
    this.restore(stored);
  }

  /** Loads the stored events, which must be sorted by `sequence`. Call it before the first `add`. */
  restore(stored: Iterable<WaitingEvent>): void {
    for (const one of stored) {
      const event = this.#open(one);
      this.#published.set(one.id, { event, waiting: null });
      for (const [index, job] of event.jobs.entries()) {
        job.backlog.enqueue(job);
        const restMs = Math.min(RETRY_MS_MAX, one.jobs[index]!.dueAtMs - this.host.wallMs());
        if (restMs > 0 && job.state === "ready") this.#rest(job, restMs);
      }
    }
  }

  get nextDueMs(): number {
    return this.#resting.first?.dueMs ?? Infinity;
  }

  /** Stores an event, and calls `then` when the write has succeeded or failed. Throws RESOURCE_EXHAUSTED. */
  add({ id, publishedAtMs, payload, jobs, isRevived, isAdopted, bundledRow, publisher }: NewEvent, then: Then): void {
    const known = isRevived || bundledRow !== undefined ? undefined : this.#published.get(id);
    if (known !== undefined) return known.waiting === null ? then() : void known.waiting.push(then);
    this.#assertHeadroom(payload.length);
    if (publisher) this.#shares.assertHeadroom(publisher, payload.length, { events: this.#events, bytes: this.#bytes });
    const stored: WaitingEvent = {
      sequence: (isAdopted ? this.#adoptedSequence : this.#sequence) + 1,
      id,
      publishedAtMs,
      bytes: payload.length,
      jobs: jobs.map((job) => ({ attempts: 0, failures: 0, dueAtMs: 0, ...job })),
    };
    const event = this.#open(stored);
    if (publisher) this.#shares.add(publisher, event);
    const entry = { event, waiting: [then] as Then[] | null };
    if (!isRevived && !this.#published.has(id)) this.#published.set(id, entry);
    const isHeld = !this.#isDiskSound || this.#heldEvents > 0;
    if (isHeld) this.#heldEvents++;
    else for (const job of event.jobs) job.backlog.enqueue(job);
    this.host.journal.write({ kind: "add", event: stored, payload, isRevived, bundledRow }, (error) => {
      this.#isDiskSound = error === undefined;
      if (isHeld) this.#heldEvents--;
      if (error !== undefined) this.#withdraw(event);
      else if (isHeld) event.jobs.filter(({ state }) => state === "new").forEach((job) => job.backlog.enqueue(job));
      const { waiting } = entry;
      entry.waiting = null;
      for (const tell of waiting!) tell(error);
    });
  }

  /** Whether a published event has a job that is neither done nor dead. */
  has(id: string): boolean {
    return this.#published.has(id);
  }

  /**
   * Returns the handlers of a published event, even before it is written; none unless disk writes are succeeding. An
   * event with a key has none either: if its write is lost, a later event of another publisher could pass it.
   */
  queuedHandlers(id: string): string[] {
    const jobs = this.#published.get(id)?.event.jobs ?? [];
    if (!this.#isDiskSound || jobs.some(({ key }) => key !== null)) return [];
    return jobs.map(({ backlog }) => backlog.handler);
  }

  /** Makes the jobs ready whose retry delay has passed. */
  resumeDue(): void {
    const nowMs = this.host.steadyMs();
    for (let job = this.#resting.first; job !== undefined && job.dueMs <= nowMs; job = this.#resting.first) {
      this.#resting.removeFirst();
      if (job.state === "resting") job.backlog.resume(job);
    }
  }

  /**
   * Requeues a sent job whose channel has closed or whose instance the agent has stopped. This counts as an attempt,
   * but not as a failure.
   */
  onLost(job: Job): void {
    if (job.state !== "sent") return;
    job.attempts++;
    job.backlog.resume(job);
  }

  onOutcome(job: Job, { result, code, message }: Outcome): void {
    if (job.state !== "sent") return;
    if (result === "returned" && code === INTERRUPTED.code) return this.onLost(job);
    if (result === "returned") return job.backlog.resume(job);
    if (result === "refused") return this.#rest(job, REFUSED_MS);
    job.attempts++;
    const { backlog: { handler, options }, event: { sequence } } = job;
    if (result === "done") return this.#end(job, { kind: "done", sequence, handler });
    if (result === "crashed") job.crashes++;
    if (result !== "crashed" || job.crashes > SUSPECT_CRASHES) job.failures++;
    if (result === "rejected" || job.crashes >= CRASHES_MAX || job.failures > (options?.retries ?? RETRIES)) {
      return this.giveUp(job, code, message);
    }
    const restMs = result === "crashed" ? 0 : retryDelayMs(job.failures, this.host.random());
    const { attempts, failures } = job;
    const dueAtMs = this.host.wallMs() + restMs;
    this.host.journal.write({ kind: "retry", sequence, handler, attempts, failures, dueAtMs });
    if (result === "crashed") return job.backlog.resume(job);
    this.#rest(job, restMs);
    if (options?.order === "none") job.backlog.leave(job);
  }

  /** Deletes an event's waiting jobs, and returns their handlers. */
  drop(id: string): string[] {
    const jobs = [...this.backlogs.values()].flatMap(({ jobs }) =>
      [...jobs].filter(({ event, state }) => event.id === id && ["behind", "ready", "resting"].includes(state))
    );
    for (const job of jobs) this.release(job);
    return jobs.map(({ backlog }) => backlog.handler);
  }

  /** Deletes a job. If it is running, its outcome is ignored. */
  release(job: Job): void {
    if (job.state === "over") return;
    this.#end(job, { kind: "done", sequence: job.event.sequence, handler: job.backlog.handler });
  }

  /** Moves a job out of its backlog, into the events that bundles carry to `peer`. */
  moveToBundles(job: Job, peer: string): void {
    this.#end(job, { kind: "bundled", sequence: job.event.sequence, handler: job.backlog.handler, peer });
  }

  /** Holds the jobs that have to wait for earlier events on a far node. Call it again when the answers change. */
  holdBehindFarNodes(isBehind: (job: Job) => boolean): void {
    this.#isBehindFarNode = isBehind;
    for (const backlog of this.backlogs.values()) backlog.reviewFarKeys();
  }

  /** Makes a dead letter of a job. */
  giveUp(job: Job, code: string, message: string): void {
    const { backlog: { handler }, event: { sequence }, attempts } = job;
    this.#end(job, { kind: "dead", sequence, handler, attempts, diedAtMs: this.host.wallMs(), code, message });
  }

  /**
   * Ends a job. The next job of its key waits until the change is on disk, or a crash could repeat this job after the
   * next one.
   */
  #end(job: Job, change: StoreChange): void {
    job.state = "over";
    this.host.journal.write(change, () => this.#close(job));
    if (job.backlog.hasFollower(job)) this.host.journal.flushSoon();
  }

  #rest(job: Job, restMs: number): void {
    job.state = "resting";
    job.dueMs = this.host.steadyMs() + restMs;
    this.#resting.add(job);
  }

  #open({ sequence, id, publishedAtMs, bytes, jobs }: WaitingEvent): OpenEvent {
    const event: OpenEvent = { sequence, id, publishedAtMs, bytes, jobs: [], open: jobs.length };
    for (const { handler, key, keyRule, attempts, failures } of jobs) {
      const backlog = this.backlogs.getOrInsertComputed(
        handler,
        () => new Backlog(handler, (job) => this.#isBehindFarNode(job)),
      );
      const job: Job = { event, backlog, key, keyRule, state: "new", attempts, failures, crashes: 0, dueMs: 0 };
      event.jobs.push(job);
      backlog.jobs.add(job);
    }
    if (sequence < 0) this.#adoptedSequence = sequence;
    else this.#sequence = sequence;
    this.#events++;
    this.#bytes += bytes;
    return event;
  }

  /** Removes an event that could not be written to disk. */
  #withdraw(event: OpenEvent): void {
    if (this.#published.get(event.id)?.event === event) this.#published.delete(event.id);
    for (const job of event.jobs) {
      if (job.state === "over") continue;
      job.state = "over";
      this.#close(job);
    }
  }

  #close(job: Job): void {
    const { backlog, event } = job;
    backlog.jobs.delete(job);
    backlog.leave(job);
    if (--event.open > 0) return;
    this.#shares.remove(event);
    this.#events--;
    this.#bytes -= event.bytes;
    if (this.#published.get(event.id)?.event === event) this.#published.delete(event.id);
  }

  #assertHeadroom(bytes: number): void {
    if (this.#events < WAITING_EVENTS_MAX && this.#bytes + bytes <= WAITING_BYTES_MAX) return;
    const [longest] = [...this.backlogs.values()].sort((a, b) => b.jobs.size - a.jobs.size);
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `${this.#events} events of ${Math.round(this.#bytes / MIB)} MiB wait on this node, which keeps at most ` +
        `${WAITING_EVENTS_MAX} or 1 GiB. Most wait for ${longest?.handler}: see cell events`,
      { retryable: true },
    );
  }
}
