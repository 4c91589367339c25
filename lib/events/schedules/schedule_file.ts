import { mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { errorCode, setBounded, toCellError } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type RecordCopy, SCHEDULE_FILE } from "../peers/mod.ts";
import type { RunResult } from "../schedule_core/mod.ts";

/** Beyond this many schedules, a node forgets the copy that has not changed for the longest time. */
const COPIES_MAX = 1024;

/** This node's copies of the records, and the results that it has not written to them yet. The first of either makes the file. */
export class ScheduleFile {
  readonly #copies = new Map<string, RecordCopy>();
  #results: readonly RunResult[] = [];

  constructor(private readonly path: string, private readonly log: (line: string) => void) {
    try {
      const { copies, results } = SCHEDULE_FILE.decode(readFileSync(path));
      for (const copy of copies) this.#copies.set(copy.handler, copy);
      this.#results = results;
    } catch (error) {
      if (errorCode(error) !== "ENOENT") log(`warn: reading ${path}: ${toCellError(error).message}`);
    }
  }

  get results(): readonly RunResult[] {
    return this.#results;
  }

  copyOf(handler: string): RecordCopy | undefined {
    return this.#copies.get(handler);
  }

  /** Takes a copy, unless this node has one that is as new. */
  offer(copy: RecordCopy): boolean {
    const isNewer = copy.version > (this.#copies.get(copy.handler)?.version ?? 0);
    if (isNewer) this.put(copy);
    return isNewer;
  }

  put(copy: RecordCopy): void {
    if (Bun.deepEquals(copy, this.#copies.get(copy.handler))) return;
    this.#copies.delete(copy.handler);
    setBounded(this.#copies, copy.handler, copy, COPIES_MAX);
    this.#save();
  }

  addResult(result: RunResult): void {
    if (this.#results.some(({ id, error }) => id === result.id && (error === null || result.error !== null))) return;
    this.#results = [result, ...this.#results].slice(0, COPIES_MAX);
    this.#save();
  }

  forgetResults(ids: readonly string[]): void {
    const { length } = this.#results;
    this.#results = this.#results.filter(({ id }) => !ids.includes(id));
    if (this.#results.length < length) this.#save();
  }

  #save(): void {
    try {
      mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 });
      replaceFile(this.path, SCHEDULE_FILE.encode({ copies: [...this.#copies.values()], results: this.#results }));
    } catch (error) {
      this.log(`warn: a restart may repeat a scheduled run: ${toCellError(error).message}`);
    }
  }
}
