import { MS } from "../../base/mod.ts";

/** The longest hold. It is below the `PATIENCE_MS` after which the worker of a sole copy goes on without the agent. */
export const HOLD_MS_MAX: number = 400 * MS;

/** A running hold. */
export interface OutputHold {
  /** Ends the hold. Returns whether it has lasted until now. */
  release(): boolean;
}

/**
 * Delays the confirmation of a service's writes, as a slow follower would. No output that follows a new write leaves the
 * service meanwhile, so no other service can depend on that write.
 */
export class OutputHolds {
  readonly #holds = new Map<string, Promise<void>>();

  constructor(private readonly holdMsMax = HOLD_MS_MAX) {}

  /** Begins a hold. Returns undefined during another one, because overlapping holds could add up without a bound. */
  begin(service: string): OutputHold | undefined {
    if (this.#holds.has(service)) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    const endMs = performance.now() + this.holdMsMax;
    const release = (): boolean => {
      const wasHeld = this.#holds.get(service) === promise && this.#holds.delete(service);
      clearTimeout(timer);
      resolve();
      return wasHeld && performance.now() < endMs;
    };
    const timer = setTimeout(release, this.holdMsMax);
    this.#holds.set(service, promise);
    return { release };
  }

  /** Calls `confirm` now, or at the end of the service's hold. */
  after<Result>(service: string, confirm: () => Promise<Result>): Promise<Result> {
    return this.#holds.get(service)?.then(confirm) ?? confirm();
  }
}
