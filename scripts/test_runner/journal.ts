/**
 * The record from which a run resumes. Each line is JSON: a header, then one attempt for each job that has ended, and
 * "finished" when no job remains.
 */
import { appendFileSync, closeSync, fsyncSync, ftruncateSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { tryLockExclusive } from "../../lib/host/sys/mod.ts";
import type { Attempt } from "./run_job.ts";

/** Each journal begins with the version of its format. */
const SIGNATURE = '{"journal":1,';
const FINISHED = "finished";

/** An open journal. Only one run at a time can have it. */
export class Journal implements Disposable {
  /** The commit that the run tests. */
  readonly commit: string;
  /** The attempts of earlier runs. */
  readonly attempts: readonly Attempt[] = [];
  readonly #fd: number;

  /**
   * Resumes an unfinished journal, or else begins one for the commit `head`. Throws if the unfinished run has another
   * `selection`, which describes the tests that were asked for.
   */
  constructor(readonly path: string, head: string, selection: string) {
    mkdirSync(dirname(path), { recursive: true });
    this.#fd = openSync(path, "a");
    if (!tryLockExclusive(this.#fd)) this.#refuse("is in use by another run");
    const bytes = readFileSync(path);
    if (!SIGNATURE.startsWith(bytes.toString("utf8", 0, SIGNATURE.length))) this.#refuse("is not a journal");
    // A runner that was killed may have written half a line.
    const whole = bytes.subarray(0, bytes.lastIndexOf("\n") + 1);
    const [header, ...entries] = whole.toString().split("\n").filter(Boolean).map((line) => JSON.parse(line));
    if (entries.length === 0 || entries.at(-1) === FINISHED) {
      this.commit = head;
      ftruncateSync(this.#fd, 0);
      this.#write({ journal: 1, commit: head, selection });
      return;
    }
    if (header.selection !== selection) this.#refuse(`has an unfinished run of ${header.selection}`);
    this.commit = header.commit;
    this.attempts = entries;
    ftruncateSync(this.#fd, whole.length);
  }

  /** Records a job's end, durably. */
  append(attempt: Attempt): void {
    this.#write(attempt);
  }

  /** Records that no job remains. The next run starts anew. */
  finish(): void {
    this.#write(FINISHED);
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }

  #write(entry: unknown): void {
    appendFileSync(this.#fd, `${JSON.stringify(entry)}\n`);
    fsyncSync(this.#fd);
  }

  #refuse(why: string): never {
    closeSync(this.#fd);
    throw new Error(`${this.path} ${why}. Name another file with JOURNAL=path`);
  }
}
