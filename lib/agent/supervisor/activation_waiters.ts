import { CellError, notStartedError } from "../../base/mod.ts";
import type { StoredService } from "../../state/mod.ts";

/** The maximum number of callers that wait for one service. Each holds a call open. */
export const WAITERS_MAX = 10_000;

/** Whether a service that callers wait for is available. */
export type Availability =
  | { readonly kind: "up"; readonly instances: number }
  /** No instance is up yet, but one is expected, so callers keep waiting. */
  | { readonly kind: "wait" }
  /** No instance will start. */
  | { readonly kind: "failed"; readonly error: CellError };

interface Waiter {
  resolve(instances: number): void;
  reject(error: CellError): void;
}

/** The callers that wait for each service to come up. The supervisor passes the services' availability to `settle`. */
export class ActivationWaiters {
  readonly #waiters = new Map<string, Set<Waiter>>();

  /** Services that somebody waits for. */
  get services(): readonly string[] {
    return [...this.#waiters.keys()];
  }

  /** The number of callers that wait for a service. */
  countOf(service: string): number {
    return this.#waiters.get(service)?.size ?? 0;
  }

  /** Waits for a service, and resolves to its instance count. `signal` cancels the wait. */
  wait(service: string, signal: AbortSignal | undefined): Promise<number> {
    const waiters = this.#waiters.get(service) ?? new Set();
    if (waiters.size >= WAITERS_MAX) {
      throw notStartedError(
        "RESOURCE_EXHAUSTED",
        `waiting for ${service}: ${WAITERS_MAX} callers wait for it already`,
        { retryable: true },
      );
    }
    this.#waiters.set(service, waiters);
    return new Promise((resolve, reject) => {
      const leave = () => {
        waiters.delete(waiter);
        if (waiters.size === 0) this.#waiters.delete(service);
        signal?.removeEventListener("abort", onAbort);
      };
      const waiter: Waiter = {
        resolve: (instances) => (leave(), resolve(instances)),
        reject: (error) => (leave(), reject(error)),
      };
      const onAbort = () => waiter.reject(new CellError("CANCELLED", `waiting for ${service}: the caller gave up`));
      waiters.add(waiter);
      if (signal?.aborted) onAbort();
      else signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  /** Resolves or rejects the waiters of each service that has come up or failed. */
  settle(availability: (service: string) => Availability): void {
    for (const [service, waiters] of [...this.#waiters]) {
      const found = availability(service);
      if (found.kind === "wait") continue;
      for (const waiter of [...waiters]) {
        if (found.kind === "up") waiter.resolve(found.instances);
        else waiter.reject(found.error);
      }
    }
  }
}

/** The error for a request that arrives or is still waiting while the agent shuts down. */
export function endingError(what: string): CellError {
  return notStartedError("FAILED_PRECONDITION", `${what}: the nucleus is going down`);
}

/** Whether a service is stopped and has no candidate. A release that is deployed after a stop does run. */
export function isStopped({ stopped, releases }: StoredService): boolean {
  return stopped && !releases.some(({ role }) => role === "candidate");
}

/** The error for calling or waking a service that `cell stop` has stopped. */
export function stoppedError(service: string): CellError {
  return notStartedError("FAILED_PRECONDITION", `${service} is stopped: cell restart ${service} starts it again`);
}
