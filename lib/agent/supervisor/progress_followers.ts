import { CellError } from "../../base/mod.ts";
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

class Follower {
  readonly backlog: Progress[] = [];
  #wake: (() => void) | undefined;
  #isWoken = false;

  tell(progress: Progress): void {
    this.backlog.push(progress);
    if (this.backlog.length > BACKLOG_MAX) this.backlog.shift();
    this.wake();
  }

  wake(): void {
    this.#isWoken = true;
    this.#wake?.();
  }

  /** Resolves with the next `wake`, or at once when there was one since it last resolved. */
  async sleep(): Promise<void> {
    if (!this.#isWoken) await new Promise<void>((resolve) => (this.#wake = resolve));
    this.#wake = undefined;
    this.#isWoken = false;
  }
}

/** The progress streams of the clients that follow a deploy or another change of a service. */
export class ProgressFollowers {
  readonly #followers = new Map<string, Set<Follower>>();
  #count = 0;

  get size(): number {
    return this.#count;
  }

  /** Sends a progress message to the followers of a service. */
  tell(service: string, progress: Progress): void {
    for (const follower of this.#followers.get(service) ?? []) follower.tell(progress);
  }

  /** Wakes all followers after a state change, so that the streams of settled services end. */
  wake(): void {
    for (const followers of this.#followers.values()) {
      for (const follower of followers) follower.wake();
    }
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
        const { progress, isSettled, failure } = current();
        yield* follower.backlog.splice(0);
        if (failure !== undefined) throw failure();
        if (isSettled) {
          yield { ...progress, message: "" };
          return;
        }
        if (follower.backlog.length === 0) await follower.sleep();
      }
    } finally {
      this.#count--;
      this.#remove(service, follower);
    }
  }

  /** Resolves when `holds` returns true. The wait does not count toward `FOLLOWERS_MAX`. */
  async until(service: string, holds: () => boolean): Promise<void> {
    const follower = this.#add(service);
    try {
      while (!holds()) await follower.sleep();
    } finally {
      this.#remove(service, follower);
    }
  }

  #add(service: string): Follower {
    const follower = new Follower();
    const followers = this.#followers.get(service) ?? new Set();
    this.#followers.set(service, followers.add(follower));
    return follower;
  }

  #remove(service: string, follower: Follower): void {
    const followers = this.#followers.get(service);
    followers?.delete(follower);
    if (followers?.size === 0) this.#followers.delete(service);
  }
}
