import { CellError, DeadlineTimer, KeyedMutex, MS, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { type Delivery, handlerParts, type Outcome, plainOutcome } from "../core/mod.ts";
import {
  ADMIT_MS_MAX,
  type OpenRun,
  type Schedule,
  ScheduleCore,
  type ScheduleRecord,
  type ScheduleView,
  withRun,
} from "../schedule_core/mod.ts";
import type { ScheduleFile } from "./schedule_file.ts";
import type { SharedRecords } from "./shared_records.ts";

/** The pause between reviews while a run is open or due, and the one after a change. */
const POLL_MS = 2 * SECOND;
const CHANGED_MS = 100 * MS;
/** An event that may not start yet goes back to its publisher after this time. */
const REFUSED_MS = 500 * MS;
/** The processes of an interrupted run have this long to end before the next attempt. */
const ENDING_MS = 2 * SECOND;
/** A command gives up after losing so many swaps. */
const SWAPS_MAX = 10;

/** The dependencies of `ScheduleDriver`. */
export interface DriverPorts {
  readonly self: string;
  readonly records: SharedRecords;
  readonly file: ScheduleFile;
  view(): ScheduleView;
  /** Publishes the event of a run unless this node has it. Returns the error if it is a dead letter. */
  publish(run: OpenRun): Promise<string | undefined>;
  log(line: string): void;
}

/** Drives the core of one schedule on this node. */
export class ScheduleDriver {
  /** Why the last review has failed. */
  problem: string | undefined;
  readonly #core: ScheduleCore;
  readonly #timer = new DeadlineTimer(() => performance.now(), () => void this.#onTimer());
  readonly #mutex = new KeyedMutex();
  #isStale = true;
  #isReviewing = false;

  /** `startedMs` is the start of the agent, by the steady clock. */
  constructor(public schedule: Schedule, startedMs: number, private readonly ports: DriverPorts) {
    this.#core = new ScheduleCore(ports.self, startedMs);
  }

  /** This node's copy. */
  get record(): ScheduleRecord | undefined {
    return this.ports.file.copyOf(this.schedule.handler)?.record;
  }

  /** The record, the schedule or the members have changed. */
  reviewSoon(): void {
    this.#isStale = true;
    this.#wakeAfter(CHANGED_MS);
  }

  close(): void {
    this.#timer.stop();
  }

  /** Runs `call` if the record lets this node start the run of a delivery. */
  async deliver({ id, publishedAtMs }: Delivery, call: () => Promise<Outcome>): Promise<Outcome> {
    const verdict = await this.#mutex.run("", () => this.#admit(id)).catch((error) => this.#onError(error));
    if (verdict === "needless") return plainOutcome("done");
    if (verdict !== "start") return await Bun.sleep(REFUSED_MS).then(() => plainOutcome("refused"));
    const outcome = await call();
    if (outcome.result === "done") this.ports.file.addResult({ id, atMs: publishedAtMs, error: null });
    if (outcome.result === "returned" || outcome.result === "crashed") await Bun.sleep(ENDING_MS);
    this.#core.running = undefined;
    this.reviewSoon();
    return outcome;
  }

  /** Opens a run for a command, and then calls `publish`. Throws UNAVAILABLE and RESOURCE_EXHAUSTED. */
  open(id: string, atMs: number, publish: () => Promise<void>): Promise<void> {
    const { records, file, self } = this.ports;
    return this.#mutex.run("", async () => {
      this.reviewSoon();
      file.forgetResults([id]);
      for (let swaps = 0; swaps < SWAPS_MAX; swaps++) {
        const { record = { rule: "", covered: [], runs: [], last: null }, swap } = await records.read(
          this.schedule.handler,
        );
        if (await swap(withRun(record, { id, atMs, publisher: self }))) return await publish();
      }
      throw new CellError("UNAVAILABLE", "other nodes keep changing the schedule. Try again");
    });
  }

  async #admit(id: string): Promise<"start" | "wait" | "needless"> {
    const { record, swap } = await this.ports.records.read(this.schedule.handler);
    const next = record === undefined ? "wait" : this.#core.admit(record, id, this.ports.file.results);
    if (typeof next === "string") return next;
    const beganMs = performance.now();
    // A swap that fails may still have made this node the runner.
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
    const { records, file, view, publish } = this.ports;
    const { record, swap } = await records.read(this.schedule.handler);
    const reviewAt = (wallMs: number) => this.#core.review(record, this.schedule, file.results, { ...view(), wallMs });
    let next = reviewAt(Date.now());
    if (next?.covered !== record?.covered) next = reviewAt(await records.agreedWallMs(this.schedule.handler));
    if (next !== undefined && !Bun.deepEquals(next, record) && !await swap(next)) return this.reviewSoon();
    const open = new Set(next?.runs.map(({ id }) => id));
    file.forgetResults(
      [...record?.runs ?? [], record?.last ?? []].flat().map(({ id }) => id).filter((id) => !open.has(id)),
    );
    for (const run of next === undefined ? [] : this.#core.toPublish(next)) {
      const error = await publish(run);
      if (error === undefined) continue;
      file.addResult({ id: run.id, atMs: run.atMs, error });
      this.reviewSoon();
    }
    this.problem = undefined;
  }

  #wakeAfter(waitMs: number): void {
    if (waitMs < Infinity) outsideCalls(() => this.#timer.setFor(performance.now() + waitMs));
  }

  #onError(error: unknown): void {
    const { message } = toCellError(error);
    const { handler } = handlerParts(this.schedule.handler);
    if (this.problem === undefined) this.ports.log(`warn: the schedule of ${handler} has to wait: ${message}`);
    this.problem = message;
  }
}
