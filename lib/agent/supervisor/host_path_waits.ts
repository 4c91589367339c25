import { SECOND, toCellError } from "../../base/mod.ts";
import { hostPathsOfPackage, pendingPathsOfPackage } from "../process/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";

const CHECK_MS = 2 * SECOND;

/** The operations of the supervisor that `HostPathWaits` uses. */
export interface HostPathEffects {
  /** Has to call `blockOf` again, if the service still exists. */
  review(service: string): void;
  /** Gives a release up, if it is still a candidate. */
  abort(service: string, release: number, reason: string): void;
}

/**
 * Keeps an image from starting while a folder or a device that it names is absent. A NAS often comes up long after a
 * board, so the wait has no limit and counts as no crash. A candidate does not wait, since it would replace the running
 * release long after its deploy or rollback has failed.
 */
export class HostPathWaits {
  /** The timers of the waiting services. */
  readonly #checks = new Map<string, Timer>();

  constructor(private readonly effects: HostPathEffects) {}

  /** Returns undefined if a release may start. Without `failure`, the decision follows at once. */
  blockOf(service: string, release: StoredRelease): { failure?: string } | undefined {
    const isCandidate = release.role === "candidate";
    const pending = pendingPathsOfPackage(release.package);
    const problem = problemOf(release.package);
    if (pending !== undefined && (isCandidate || problem !== undefined)) {
      void pending.then(() => this.effects.review(service));
      if (isCandidate) return {};
    }
    if (problem === undefined) return undefined;
    if (isCandidate) {
      setImmediate(() => this.effects.abort(service, release.number, problem));
      return {};
    }
    clearTimeout(this.#checks.get(service));
    this.#checks.set(service, setTimeout(() => this.effects.review(service), CHECK_MS).unref());
    return { failure: `no instance can start, because ${problem}` };
  }
}

function problemOf(sha256: string): string | undefined {
  try {
    return void hostPathsOfPackage(sha256);
  } catch (error) {
    return toCellError(error).message;
  }
}
