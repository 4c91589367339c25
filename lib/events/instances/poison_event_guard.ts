import { SECOND } from "../../base/mod.ts";
import { type Delivery, handlerParts, type Outcome } from "../core/mod.ts";

/** An instance is replaced when it reports a handler that still runs this long after its timeout. */
export const STUCK_MS_MAX = 10 * SECOND;
/**
 * The maximum number of crashes in a row that are blamed on events and not counted towards a crash loop. Beyond it, the
 * service's code is taken to be at fault. A handled event resets the count.
 */
export const EXCUSED_CRASHES_MAX = 10;

/** The supervisor and the log of this node. */
export interface InstanceSupervisor {
  /** Keeps an instance's recent deaths from counting towards a crash loop. */
  excuseCrashes(instance: string): void;
  /** Replaces one process with a fresh one. */
  renew(instance: string, pid: number): void;
  log(line: string): void;
}

/** A process that handles events. */
export interface WatchedInstance {
  readonly name: string;
  readonly pid: number;
  readonly party: { readonly service: string };
}

/** Keeps one bad event from stopping a service, by a crash loop or by a handler that never returns. */
export class PoisonEventGuard {
  /** By service: the excused crashes since its last handled event. */
  readonly #excusedCrashes = new Map<string, number>();
  readonly #reported = new WeakSet<WatchedInstance>();

  constructor(private readonly supervisor: InstanceSupervisor) {}

  onOutcome({ name, party }: WatchedInstance, { isSuspect }: Pick<Delivery, "isSuspect">, { result }: Outcome): void {
    if (result === "done") this.#excusedCrashes.delete(party.service);
    if (result !== "crashed" || !isSuspect) return;
    const excusedCrashes = (this.#excusedCrashes.get(party.service) ?? 0) + 1;
    this.#excusedCrashes.set(party.service, excusedCrashes);
    if (excusedCrashes <= EXCUSED_CRASHES_MAX) this.supervisor.excuseCrashes(name);
  }

  /**
   * Called when an instance reports a handler that timed out `stuckMs` ago, and still runs. Replaces the process after
   * `STUCK_MS_MAX`.
   */
  onStuck(instance: WatchedInstance, { handler }: Pick<Delivery, "handler">, stuckMs: number): void {
    if (stuckMs < STUCK_MS_MAX) return;
    if (!this.#reported.has(instance)) {
      this.supervisor.log(
        `warn: ${instance.name} needs a fresh process: ${handlerParts(handler).handler} still runs ` +
          `${Math.round(stuckMs / SECOND)} s after its timeout, and holds up events`,
      );
    }
    this.#reported.add(instance);
    this.supervisor.renew(instance.name, instance.pid);
  }
}
