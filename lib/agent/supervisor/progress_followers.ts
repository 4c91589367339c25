import { CellError, holdsWithin, Notifier } from "../../base/mod.ts";
import type { Progress } from "../../service/agent_api/mod.ts";

/** The maximum number of open progress streams. */
export const FOLLOWERS_MAX = 256;
/** The maximum number of messages buffered for a follower that does not read. The oldest are dropped. */
export const BACKLOG_MAX = 256;

/** The current progress of a service, as sent to its followers. */
export interface ServiceProgress {
  readonly progress: Omit<Progress, "message">;
  /** Whether the change is complete, so that the stream ends after this item. */
  readonly isSettled: boolean;
  /** Creates the error of a failed change; undefined if it has not failed. */
  readonly failure: (() => CellError) | undefined;
}

/** A stream of `follow`, or a wait of `until`. */
interface Follower {
  readonly service: string;
  readonly backlog: Progress[];
  readonly woken: Notifier;
}

/** The progress streams of the clients that follow a deploy or another change of a service. */
export class ProgressFollowers {
  readonly #followers = new Set<Follower>();
  #count = 0;

  get size(): number {
    return this.#count;
  }

  /** Sends a progress message to the followers of a service. */
  tell(service: string, progress: Progress): void {
    for (const follower of this.#followers) {
      if (follower.service !== service) continue;
      if (follower.backlog.push(progress) > BACKLOG_MAX) follower.backlog.shift();
      follower.woken.notify();
    }
  }

  /** Wakes all followers after a state change, so that the streams of settled services end. */
  wake(): void {
    for (const { woken } of this.#followers) woken.notify();
  }

  /** Yields a service's progress until it has settled. Throws if the change fails. */
  async *follow(service: string, current: () => ServiceProgress): AsyncGenerator<Progress, void, void> {
    if (this.#count >= FOLLOWERS_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `following ${service}: ${FOLLOWERS_MAX} callers follow services already`,
      );
    }
    const follower = this.#add(service);
    this.#count++;
    try {
      yield { ...current().progress, message: "" };
      for (;;) {
        const seen = follower.woken.count;
        const { progress, isSettled, failure } = current();
        yield* follower.backlog.splice(0);
        if (failure !== undefined) throw failure();
        if (isSettled) {
          yield { ...progress, message: "" };
          return;
        }
        if (follower.backlog.length === 0) await follower.woken.after(seen);
      }
    } finally {
      this.#count--;
      this.#followers.delete(follower);
    }
  }

  /** Resolves when `holds` returns true. The wait does not count toward `FOLLOWERS_MAX`. */
  async until(service: string, holds: () => boolean): Promise<void> {
    const follower = this.#add(service);
    try {
      await holdsWithin(Infinity, holds, { changed: follower.woken });
    } finally {
      this.#followers.delete(follower);
    }
  }

  #add(service: string): Follower {
    const follower: Follower = { service, backlog: [], woken: new Notifier() };
    this.#followers.add(follower);
    return follower;
  }
}
