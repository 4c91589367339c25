import { SECOND } from "../../lib/base/mod.ts";
import type { Application } from "./application.ts";

/** A client begins at most so many rounds a second, so that two cores carry three nodes and five applications. */
const ROUNDS_PER_SECOND = 2;
/** A client begins its next round after this time even if a request hangs, so the history shows when service is back. */
const ROUND_MS_MAX = SECOND;

/** One request of a client's history. */
export interface Visit {
  readonly host: string;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** The key of a write that the application has confirmed. */
  readonly key?: string;
  /** Set if the application did not answer, or answered with an error. */
  readonly failure?: string;
  /** The key of a confirmed write that this read did not show. */
  readonly missing?: string;
}

/** Writes to an application and reads each write back, from its construction until it is disposed of. */
export class Client implements AsyncDisposable {
  /** The requests that have ended, in the order of their ends. */
  readonly history: Visit[] = [];
  readonly #rounds = new Set<Promise<void>>();
  readonly #loop: Promise<void>;
  #isStopped = false;

  constructor(readonly application: Application) {
    this.#loop = this.#run();
  }

  /** The time at which the first write that began after `atMs` was confirmed. */
  servedAfter(atMs: number): number | undefined {
    return this.history.find(({ key, startedAtMs }) => key !== undefined && startedAtMs > atMs)?.endedAtMs;
  }

  /** Resolves when the requests that are running now have ended. */
  async settle(): Promise<void> {
    await Promise.all(this.#rounds);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    await this.settle();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const round = this.#round().finally(() => this.#rounds.delete(round));
      this.#rounds.add(round);
      await Promise.all([Promise.race([round, Bun.sleep(ROUND_MS_MAX)]), Bun.sleep(SECOND / ROUNDS_PER_SECOND)]);
    }
  }

  async #round(): Promise<void> {
    const { application } = this;
    const page = application.loadPage && this.#record(() => application.loadPage!().then(() => ({})));
    const { key } = await this.#record(async () => ({ key: await application.write() }));
    if (key !== undefined) await this.#record(async () => await application.shows(key) ? {} : { missing: key });
    await page;
  }

  async #record(request: () => Promise<Pick<Visit, "key" | "missing">>): Promise<Visit> {
    const startedAtMs = Date.now();
    const result = await request().catch((error: Error) => ({ failure: error.message }));
    const visit = { host: this.application.host, startedAtMs, endedAtMs: Date.now(), ...result };
    this.history.push(visit);
    return visit;
  }
}
