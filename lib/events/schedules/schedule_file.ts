import { mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { errorCode, logFailure, setBounded, toCellError, tolerating } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type RecordCopy, SCHEDULE_FILE, type StartedAttempt } from "../peers/mod.ts";
import { DROPPED, type RunResult } from "../schedule_core/mod.ts";

/**
 * The maximum number of schedule records that a node caches. Beyond it, the least recently changed record is evicted.
 */
const COPIES_MAX = 1024;

/**
 * Stores this node's copies of the schedule records, and the results not yet written to the records. The file is
 * created on the first write.
 */
export class ScheduleFile {
  readonly #copies = new Map<string, RecordCopy>();
  #results: readonly RunResult[] = [];
  /** The copies that this node itself has read from the Raft store or written to it. */
  readonly #confirmed = new WeakSet<RecordCopy>();
  #attempts: readonly StartedAttempt[] = [];

  constructor(private readonly path: string, private readonly log: (line: string) => void) {
    try {
      const { copies, results, confirmed, attempts } = SCHEDULE_FILE.decode(readFileSync(path));
      for (const copy of copies) this.#copies.set(copy.handler, copy);
      for (const copy of copies) if (confirmed.includes(copy.handler)) this.#confirmed.add(copy);
      this.#results = results;
      this.#attempts = attempts;
    } catch (error) {
      if (errorCode(error) !== "ENOENT") log(`warn: reading ${path}: ${toCellError(error).message}`);
    }
  }

  get results(): readonly RunResult[] {
    return this.#results;
  }

  handlers(): string[] {
    return [...this.#copies.keys()];
  }

  delete(handler: string): void {
    this.#copies.delete(handler);
    this.setAttempt(handler, undefined);
  }

  copyOf(handler: string): RecordCopy | undefined {
    return this.#copies.get(handler);
  }

  /** Returns the copy of a record, but only if this node has itself read it from or written it to the Raft store. */
  confirmedCopyOf(handler: string): RecordCopy | undefined {
    const copy = this.#copies.get(handler);
    return copy && this.#confirmed.has(copy) ? copy : undefined;
  }

  attemptOf(handler: string): StartedAttempt | undefined {
    return this.#attempts.find((one) => one.handler === handler);
  }

  /** Records the process that now runs a handler; an undefined `pid` clears the entry. */
  setAttempt(handler: string, pid: number | undefined): void {
    const started = pid === undefined ? [] : [{ handler, pid, startedMs: Date.now() }];
    this.#attempts = [...started, ...this.#attempts.filter((one) => one.handler !== handler)].slice(0, COPIES_MAX);
    this.#save();
  }

  /** Stores a copy if it is newer than this node's, and returns whether it was. */
  offer(copy: RecordCopy): boolean {
    const isNewer = copy.version > (this.#copies.get(copy.handler)?.version ?? 0);
    if (isNewer) this.put(copy);
    return isNewer;
  }

  put(copy: RecordCopy, isConfirmed = false): void {
    if (Bun.deepEquals(copy, isConfirmed ? this.confirmedCopyOf(copy.handler) : this.copyOf(copy.handler))) return;
    if (isConfirmed) this.#confirmed.add(copy);
    setBounded(this.#copies, copy.handler, copy, COPIES_MAX);
    this.#save();
  }

  addResult(result: RunResult): void {
    const replacesError = result.error === null || result.error === DROPPED;
    if (this.#results.some(({ id, error }) => id === result.id && (error === null || !replacesError))) return;
    this.#results = [result, ...this.#results].slice(0, COPIES_MAX);
    this.#save();
  }

  forgetResults(ids: readonly string[]): void {
    const { length } = this.#results;
    this.#results = this.#results.filter(({ id }) => !ids.includes(id));
    if (this.#results.length < length) this.#save();
  }

  #save(): void {
    logFailure(this.log, "warn: a restart may repeat a scheduled run", () => {
      // A recursive `mkdirSync` would bring a removed home back.
      tolerating(["EEXIST"], () => mkdirSync(dirname(this.path), { mode: 0o700 }));
      const confirmed = [...this.#copies.keys()].filter((handler) => this.confirmedCopyOf(handler));
      const state = { copies: [...this.#copies.values()], confirmed, results: this.#results, attempts: this.#attempts };
      replaceFile(this.path, SCHEDULE_FILE.encode(state));
    });
  }
}
