import { DRAIN_GRACE_MS, DRAIN_TIMEOUT_MS_MAX, MS } from "../../base/mod.ts";
import type { InstanceAdvice, RemoteService } from "../../rpc/routing/mod.ts";

/** The time for the errors of cancelled calls to reach their clients, before the connections are closed. */
const LAST_ANSWERS_MS = 500 * MS;

/** One of the gateway's clients of a service, with calls in flight. */
export interface BusyClient {
  readonly client: Pick<RemoteService, "hello">;
  /** Cancels the calls. */
  cancel(): void;
}

/**
 * Limits the requests of a gateway that stops. Each service's requests get its `drain_timeout`, and at least the
 * default. For requests that wait for an instance, as in a failover, the time begins when one answers.
 */
export class RequestDrain {
  /** The time at which each client's calls are cancelled; Infinity until its service has answered. */
  readonly #deadlines = new Map<BusyClient["client"], number>();
  readonly #beganAtMs: number;

  constructor(private readonly now: () => number) {
    this.#beganAtMs = now();
  }

  /** Whether all limits have passed. A call that has ended counts too, because its response may still be on its way. */
  get isOver(): boolean {
    return this.now() >= Math.max(this.#beganAtMs + DRAIN_GRACE_MS, ...this.#deadlines.values()) + LAST_ANSWERS_MS;
  }

  /** Cancels the calls whose time is up. Call it regularly. */
  review(busy: readonly BusyClient[]): void {
    for (const { client, cancel } of busy) {
      const deadlineMs = this.#deadlines.get(client);
      if (deadlineMs === undefined) void this.#learnDeadline(client);
      else if (this.now() >= deadlineMs) cancel();
    }
  }

  async #learnDeadline(client: BusyClient["client"]): Promise<void> {
    this.#deadlines.set(client, Infinity);
    // A service that cannot be reached gets the default. Its requests report the error themselves.
    const advice: InstanceAdvice = await client.hello().then(({ routing }) => Object(routing), () => ({}));
    const askedMs = typeof advice.drainTimeoutMs === "number" ? advice.drainTimeoutMs : 0;
    const limitMs = askedMs > DRAIN_GRACE_MS ? Math.min(askedMs, DRAIN_TIMEOUT_MS_MAX) : DRAIN_GRACE_MS;
    this.#deadlines.set(client, this.now() + limitMs);
  }
}
