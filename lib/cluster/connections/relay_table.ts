import { holdsWithin, MS, Notifier, notStartedError, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Link } from "../../net/mod.ts";

/**
 * The services whose relayed connections are not drained before an agent restart. Leases and data replication need
 * them, and their callers retry.
 */
const EXEMPT_SERVICES: readonly string[] = [NUCLEUS, "consensus"];
/** How long new calls are held while those in flight end. If that is not enough, they go on until the next attempt. */
const HOLD_MS = 400 * MS;
/** The last attempt holds them for longer, because the calls that outlast it fail. */
const LAST_HOLD_MS = 3 * SECOND;
/** Extra time for the calls that began during a drain, because one open WebSocket uses up the first wait. */
const LATER_CALLS_MS_MAX = 10 * SECOND;
/** When a wait ends, a connection that was dismissed longer ago than this is given up. It is probably a stream. */
const STREAM_AGE_MS_MIN = 5 * SECOND;

/** A connection that this agent relays. */
export interface Relay {
  /** The caller of `relay` or `pass`. */
  readonly peer: Link["peer"];
  readonly instance: string;
  /** The node behind the reverse tunnel. Set only for connections relayed by `pass`. */
  readonly node?: string;
}

/** The connections that this agent relays. A restart of the agent cuts them, so it drains them first. */
export class RelayTable {
  readonly #relays = new Set<Relay>();
  readonly #removed = new Notifier();
  #isDraining = false;

  /** `dismiss` tells a caller to start no more calls over its connection. */
  constructor(private readonly dismiss: (peer: Link["peer"], why: string) => void) {}

  /** Registers a relayed connection until the result is disposed. Throws a retryable UNAVAILABLE during a drain. */
  add(relay: Relay): Disposable {
    if (this.#isDraining && isDrained(relay)) {
      throw notStartedError("UNAVAILABLE", `relaying to ${relay.instance}: the agent is restarting`);
    }
    this.#relays.add(relay);
    return { [Symbol.dispose]: () => (this.#relays.delete(relay), this.#removed.notify()) };
  }

  /**
   * Tells the callers that are relayed to `node` to start no more calls. With "drained", skips connections to
   * `EXEMPT_SERVICES`.
   */
  dismissCallersOf(node: string, which: "all" | "drained"): void {
    for (const relay of this.#relays) {
      if (relay.node !== node || (which === "drained" && !isDrained(relay))) continue;
      // Do not dismiss another agent, whose single connection carries all its calls. It learns of the drain inside the
      // relayed connection.
      if (relay.instance === NUCLEUS) continue;
      this.dismiss(relay.peer, "the agent behind it is restarting");
    }
  }

  /**
   * Waits for a moment without relayed calls, and refuses new connections from then on. A slow call does not hold the
   * others up: they move to new connections while it finishes. After `timeoutMs`, it gives up the long calls, and
   * waits once more for the recent ones. `dismissOthers` dismisses the callers that come through other agents.
   */
  async drain(timeoutMs: number, dismissOthers?: () => void): Promise<void> {
    const laterMs = Math.min(timeoutMs, LATER_CALLS_MS_MAX);
    const dismissedAtMs = new Map<Relay, number>();
    /** Returns the connections to wait for. */
    const dismissAll = (): Relay[] => {
      this.#isDraining = true;
      const open = [...this.#relays].filter(isDrained);
      const nowMs = performance.now();
      for (const relay of open) {
        if (!dismissedAtMs.has(relay)) dismissedAtMs.set(relay, nowMs);
        this.dismiss(relay.peer, "the agent is restarting");
      }
      dismissOthers?.();
      return open.filter((relay) => nowMs - dismissedAtMs.get(relay)! <= Math.min(timeoutMs, STREAM_AGE_MS_MIN));
    };
    if (await this.#findsQuietMoment(timeoutMs, dismissAll) || await this.#findsQuietMoment(laterMs, dismissAll)) {
      return;
    }
    await this.#haveEnded(dismissAll(), LAST_HOLD_MS);
  }

  /** Repeats `dismissAll` until the connections that it returns end while new ones are held. */
  async #findsQuietMoment(timeoutMs: number, dismissAll: () => Relay[]): Promise<boolean> {
    const endMs = performance.now() + timeoutMs;
    let dismissed: Relay[];
    do {
      dismissed = dismissAll();
      if (await this.#haveEnded(dismissed, Math.min(HOLD_MS, timeoutMs))) return true;
      this.#isDraining = false;
    } while (await this.#haveEnded(dismissed, endMs - performance.now()) && performance.now() < endMs);
    return false;
  }

  #haveEnded(relays: readonly Relay[], timeoutMs: number): Promise<boolean> {
    return holdsWithin(timeoutMs, () => !relays.some((relay) => this.#relays.has(relay)), { changed: this.#removed });
  }

  /** Accepts new connections again, because the restart has failed. */
  endDrain(): void {
    this.#isDraining = false;
  }
}

function isDrained({ instance }: Relay): boolean {
  return !EXEMPT_SERVICES.includes(instance.split("@")[0]!);
}
