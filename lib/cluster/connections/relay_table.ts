import { CellError, holdsWithin, Notifier } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Link } from "../../net/mod.ts";

/**
 * The services whose relayed connections are not drained before an agent restart. Leases and data replication need
 * them, and their callers retry.
 */
const EXEMPT_SERVICES: readonly string[] = [NUCLEUS, "consensus"];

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
      throw new CellError("UNAVAILABLE", `relaying to ${relay.instance}: the agent is restarting`, {
        retryable: true,
        data: { started: false },
      });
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

  /** Refuses new connections, and dismisses the callers. Resolves when their calls have ended, or after `timeoutMs`. */
  async drain(timeoutMs: number): Promise<void> {
    this.#isDraining = true;
    const open = (): Relay[] => [...this.#relays].filter(isDrained);
    for (const { peer } of open()) this.dismiss(peer, "the agent is restarting");
    await holdsWithin(timeoutMs, () => open().length === 0, { changed: this.#removed });
  }

  /** Accepts new connections again, because the restart has failed. */
  endDrain(): void {
    this.#isDraining = false;
  }
}

function isDrained({ instance }: Relay): boolean {
  return !EXEMPT_SERVICES.includes(instance.split("@")[0]!);
}
