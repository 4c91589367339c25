import { uptime } from "node:os";
import { CellError, DeadlineTimer, KeyedMutex, MINUTE, MS, SECOND, succeeds, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { type Delivery, ERROR_LENGTH_MAX, handlerParts, type Outcome, plainOutcome } from "../core/mod.ts";
import {
  ADMIT_MS_MAX,
  agreedWallMs,
  type OpenRun,
  type Schedule,
  ScheduleCore,
  type ScheduleRecord,
  type ScheduleView,
  withRun,
} from "../schedule_core/mod.ts";
import type { ScheduleFile } from "./schedule_file.ts";
import type { SharedRecords } from "./shared_records.ts";

/**
 * The interval at which a schedule's record is checked while a run is unfinished or due. `CHANGED_MS` is the delay of
 * the check after a change.
 */
const POLL_MS = 2 * SECOND;
const CHANGED_MS = 100 * MS;
/**
 * The delay before a delivery is refused because its scheduled run may not start yet. The publishing node then sends it
 * again.
 */
const REFUSED_MS = 500 * MS;
/** The processes of an interrupted run have this long to end before the next attempt. */
const ENDING_MS = 2 * SECOND;
/** The minimum interval at which a node that cannot store a run's event passes the run to another node. */
const PASS_MS_MIN = 1 * MINUTE;
/** A manual run fails after this many conflicts of its compare-and-swap. */
const SWAPS_MAX = 10;

/** The dependencies of `ScheduleDriver`. */
export interface DriverPorts {
  readonly self: string;
  readonly records: Pick<SharedRecords, "read" | "askPeers">;
  readonly file: ScheduleFile;
  view(): ScheduleView;
  /** The option `retries` of the handler. */
  retries(): number;
  /** Publishes a run's event unless this node already stores it. If the event is a dead letter, returns its error. */
  publish(run: OpenRun): Promise<string | undefined>;
  log(line: string): void;
}

/** Formats an error for a schedule's record. */
export function runError({ code, message }: Pick<Outcome, "code" | "message">): string {
  return `${code}: ${message}`.slice(0, ERROR_LENGTH_MAX).toWellFormed();
}

/**
 * Runs one schedule on this node, by connecting its state machine (`ScheduleCore`) to timers, the shared
 * `ScheduleRecord` and event delivery.
 */
export class ScheduleDriver {
  /** Why the last check of the schedule failed or delayed a run; undefined if it did neither. */
  problem: string | undefined;
  readonly #core: ScheduleCore;
  readonly #timer = new DeadlineTimer(() => performance.now(), () => void this.#onTimer());
  readonly #mutex = new KeyedMutex();
  /** The number of failed attempts of this node's last run. An attempt interrupted by a deploy does not count. */
  #failures = { id: "", count: 0 };
  #passedAtMs = -Infinity;
  #isStale = true;
  #isReviewing = false;
  #isClosed = false;

  /** `startedMs` is the start of the agent, by the steady clock. */
  constructor(public schedule: Schedule, startedMs: number, private readonly ports: DriverPorts) {
    this.#core = new ScheduleCore(ports.self, startedMs);
  }

  /** This node's copy of the schedule's cluster-wide state, which includes its unfinished runs and its last result. */
  get record(): ScheduleRecord | undefined {
    return this.ports.file.copyOf(this.schedule.handler)?.record;
  }

  /**
   * Makes the driver check the schedule's runs again shortly. Call it when the `ScheduleRecord`, the schedule or the
   * cluster's members have changed.
   */
  reviewSoon(): void {
    this.#isStale = true;
    this.#wakeAfter(CHANGED_MS);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.stop();
  }

  /**
   * Runs `call`, which invokes the scheduled handler, if the schedule's record lets this node start the run. `pid`
   * identifies the process of the instance that will run it.
   */
  async deliver(
    { id, publishedAtMs }: Pick<Delivery, "id" | "publishedAtMs">,
    pid: number | undefined,
    call: () => Promise<Outcome>,
  ): Promise<Outcome> {
    const verdict = await this.#mutex.run("", () => this.#admit(id, pid)).catch((error) => this.#onError(error));
    if (verdict === "needless") return plainOutcome("done");
    if (verdict !== "start") return await Bun.sleep(REFUSED_MS).then(() => plainOutcome("refused"));
    const { file, retries } = this.ports;
    const hasSurvivor = this.#survivorPid() !== undefined;
    file.setAttempt(this.schedule.handler, pid);
    const outcome = await call();
    // A stopping agent closes its connections, so this outcome does not mean that the run failed.
    if (this.#isClosed && outcome.result !== "done") return outcome;
    if (this.#failures.id !== id) this.#failures = { id, count: 0 };
    // The node that ran the handler decides when to give up, not the publisher, because two nodes may store an event
    // for the same run, as after a hand-over.
    const isGivenUp = outcome.result === "rejected" ||
      (outcome.result === "failed" && ++this.#failures.count > retries());
    if (isGivenUp) this.#failures.count = 0;
    if (isGivenUp) file.addResult({ id, atMs: publishedAtMs, error: runError(outcome) });
    if (outcome.result === "done") file.addResult({ id, atMs: publishedAtMs, error: null });
    const isEnding = outcome.result === "returned" || outcome.result === "crashed";
    if (isEnding) await Bun.sleep(ENDING_MS);
    const mayStillRun = isEnding || (hasSurvivor && outcome.result === "refused");
    if (!mayStillRun) file.setAttempt(this.schedule.handler, undefined);
    this.#core.running = undefined;
    this.reviewSoon();
    return isGivenUp ? { ...outcome, result: "rejected" } : outcome;
  }

  /**
   * Adds a manually requested run to the schedule's record of unfinished runs, then calls `publish` to publish the
   * event that starts the run. Throws UNAVAILABLE and RESOURCE_EXHAUSTED.
   */
  open(id: string, atMs: number, publish: () => Promise<void>): Promise<void> {
    const { records, file, self } = this.ports;
    return this.#mutex.run("", async () => {
      this.reviewSoon();
      file.forgetResults([id]);
      for (let swaps = 0; swaps < SWAPS_MAX; swaps++) {
        const { record = { rule: "", covered: [], runs: [], last: null }, swap } = await records.read(
          this.schedule.handler,
        );
        // Wait if another node has claimed a run with this id. That node is about to record its result, which would
        // also mark the newly requested run as finished.
        if (record.runs.some((run) => run.id === id && (run.runner ?? self) !== self)) await Bun.sleep(3 * CHANGED_MS);
        else if (await swap(withRun(record, { id, atMs, publisher: self }))) {
          return await publish().catch(async (error: unknown) => {
            await this.#replaceWaiting(id, () => []);
            throw error;
          });
        }
      }
      throw new CellError(
        "UNAVAILABLE",
        "another node is changing the schedule, or has not reported the end of this run. Try again, or remove that node if it is gone",
      );
    });
  }

  /**
   * Replaces the run `id` in the schedule's record with the result of `replace`, unless a node has claimed the run.
   * Does not retry after a conflict.
   */
  async #replaceWaiting(id: string, replace: (run: OpenRun) => OpenRun[]): Promise<void> {
    const { record, swap } = await this.ports.records.read(this.schedule.handler);
    if (record === undefined) return;
    await swap({
      ...record,
      runs: record.runs.flatMap((run) => run.id === id && run.runner === null ? replace(run) : run),
    });
  }

  /**
   * Publishes the event that starts a run. If this node fails twice to store the event, it passes the run to the next
   * node, so that the run does not block later runs.
   */
  async #publish(run: OpenRun): Promise<string | undefined> {
    const { self, view, publish } = this.ports;
    try {
      return await publish(run);
    } catch (error) {
      const others = view().hosts.filter((node) => node !== self).sort();
      const publisher = others.find((node) => node > self) ?? others[0];
      if (this.problem !== undefined && publisher !== undefined && performance.now() - this.#passedAtMs > PASS_MS_MIN) {
        this.#passedAtMs = performance.now();
        await this.#replaceWaiting(run.id, (waiting) => [{ ...waiting, publisher }]);
      }
      throw error;
    }
  }

  /**
   * Returns the pid of a process that may still be executing the schedule's last attempt, if any. Such a process has
   * outlived the previous agent, or is cleaning up before it stops.
   */
  #survivorPid(): number | undefined {
    const attempt = this.ports.file.attemptOf(this.schedule.handler);
    if (attempt === undefined) return undefined;
    const ageMs = Math.abs(Date.now() - attempt.startedMs);
    const isAlive = succeeds(() => process.kill(attempt.pid, 0));
    // After a reboot, the pid belongs to another process.
    return ageMs < Math.min(this.schedule.timeoutMs, uptime() * SECOND) && isAlive ? attempt.pid : undefined;
  }

  async #admit(id: string, pid: number | undefined): Promise<"start" | "wait" | "needless"> {
    const { record, swap } = await this.ports.records.read(this.schedule.handler);
    const next = record === undefined ? "wait" : this.#core.admit(record, id, this.ports.file.results);
    if (typeof next === "string") return next;
    if ((this.#survivorPid() ?? pid) !== pid) return "wait";
    const beganMs = performance.now();
    // Check the record again in any case: a compare-and-swap that reports failure may still have claimed the run for
    // this node.
    this.reviewSoon();
    if (!await swap(next) || performance.now() - beganMs > ADMIT_MS_MAX) return "wait";
    this.#core.running = id;
    return "start";
  }

  async #onTimer(): Promise<void> {
    if (this.#isReviewing) return;
    const waitMs = () => this.#core.reviewAtMs(this.record, this.schedule, this.ports.view()) - Date.now();
    if (!this.#isStale && this.problem === undefined && waitMs() > 0) return this.#wakeAfter(waitMs());
    this.#isStale = false;
    this.#isReviewing = true;
    await this.#mutex.run("", () => this.#review()).catch((error) => this.#onError(error));
    this.#isReviewing = false;
    this.#wakeAfter(this.#isStale ? CHANGED_MS : this.problem !== undefined || waitMs() <= 0 ? POLL_MS : waitMs());
  }

  async #review(): Promise<void> {
    const { records, file, view } = this.ports;
    const { record, swap } = await records.read(this.schedule.handler);
    const hasSurvivor = this.#core.running === undefined && this.#survivorPid() !== undefined;
    const reviewAt = (wallMs: number) =>
      this.#core.review(record, this.schedule, file.results, { ...view(), wallMs, hasSurvivor });
    let next = reviewAt(Date.now());
    let problem: string | undefined;
    if (next?.covered !== record?.covered) {
      const clocks = await records.askPeers(this.schedule.handler);
      const agreedMs = agreedWallMs(Date.now(), clocks.map(({ wallMs }) => wallMs), record, this.schedule.sinceMs);
      next = reviewAt(agreedMs);
      const slow = clocks.find(({ wallMs }) => wallMs === agreedMs);
      if (slow && next?.covered === record?.covered) problem = `the clock of ${slow.name} is behind this node's`;
    }
    if (next !== undefined && !Bun.deepEquals(next, record) && !await swap(next)) return this.reviewSoon();
    const open = new Set(next?.runs.map(({ id }) => id));
    if (!open.has(this.#failures.id)) this.#failures.count = 0;
    file.forgetResults(
      [...record?.runs ?? [], record?.last ?? []].flat().map(({ id }) => id).filter((id) => !open.has(id)),
    );
    for (const run of next === undefined ? [] : this.#core.toPublish(next)) {
      const error = await this.#publish(run);
      if (error === undefined) continue;
      file.addResult({ id: run.id, atMs: run.atMs, error });
      this.reviewSoon();
    }
    this.problem = problem;
  }

  #wakeAfter(waitMs: number): void {
    if (waitMs < Infinity) outsideCalls(() => this.#timer.setFor(performance.now() + waitMs));
  }

  #onError(error: unknown): void {
    const { message } = toCellError(error);
    const { handler } = handlerParts(this.schedule.handler);
    // This is no warning, because the store is away for a moment after each boot. `cell health` reports an overdue run.
    if (this.problem === undefined) this.ports.log(`the schedule of ${handler} has to wait: ${message}`);
    this.problem = message;
  }
}
