import { SECOND } from "../base/mod.ts";
import { type Delivery, handlerParts, type Outcome } from "./core/mod.ts";

/** An instance is replaced when a handler holds up other events for this long after its timeout. */
export const STUCK_MS_MAX = 10 * SECOND;
/** A service is pardoned this often without a handled event between. Then its code is at fault, and not single events. */
export const PARDONS_MAX = 10;

/** The supervisor and the log of this node. */
export interface InstanceKeeper {
  /** Keeps an instance's recent deaths from counting towards a crash loop. */
  pardon(instance: string): void;
  /** Replaces one process with a fresh one. */
  renew(instance: string, pid: number): void;
  log(line: string): void;
}

/** One process that takes events. */
export interface WatchedInstance {
  readonly name: string;
  readonly pid: number;
  readonly party: { readonly service: string };
}

/** Keeps one bad event from stopping a service, by a crash loop or by a handler that never returns. */
export class InstanceWatch {
  /** By service: the pardons since its last handled event. */
  readonly #pardons = new Map<string, number>();
  readonly #reported = new WeakSet<WatchedInstance>();

  constructor(private readonly keeper: InstanceKeeper) {}

  onOutcome({ name, party }: WatchedInstance, { isSuspect }: Pick<Delivery, "isSuspect">, { result }: Outcome): void {
    if (result === "done") this.#pardons.delete(party.service);
    if (result !== "crashed" || !isSuspect) return;
    const pardons = (this.#pardons.get(party.service) ?? 0) + 1;
    this.#pardons.set(party.service, pardons);
    if (pardons <= PARDONS_MAX) this.keeper.pardon(name);
  }

  /** An event could not start behind a handler that timed out `stuckMs` ago. */
  onStuck(instance: WatchedInstance, { handler }: Pick<Delivery, "handler">, stuckMs: number): void {
    if (stuckMs < STUCK_MS_MAX) return;
    if (!this.#reported.has(instance)) {
      this.keeper.log(
        `warn: ${instance.name} needs a fresh process: ${handlerParts(handler).handler} still runs ` +
          `${Math.round(stuckMs / SECOND)} s after its timeout, and holds up events`,
      );
    }
    this.#reported.add(instance);
    this.keeper.renew(instance.name, instance.pid);
  }
}
