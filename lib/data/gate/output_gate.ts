import { CellError, toCellError, unserved } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { type OutputHold, outsideCalls } from "../../rpc/mod.ts";
import { GatedLink } from "./gated_link.ts";
import { SyncRound } from "./sync_round.ts";

/** The dependencies of `OutputGate`. */
export interface GatePorts {
  /** Whether the folder was written since the last call. */
  hasChanged(): boolean;
  hasLease(): boolean;
  /** Resolves when the copies have all writes from before this call. */
  sync(): Promise<void>;
  /** Like `sync`, but blocks instead of using the event loop. */
  syncBlocking(): void;
}

/**
 * Holds a worker's outputs, such as responses, until a sync has replicated the writes before them. One sync runs at a
 * time, and the outputs of later writes share the next one.
 */
export class OutputGate implements OutputHold {
  /** Called by the links for each output, before `check`. */
  onOutput: (() => void) | undefined;
  /**
   * Whether there is a write that no started sync covers. Initially true, because an earlier process may have left such
   * a write.
   */
  #isDirty = true;
  #running: SyncRound | undefined;
  #next: SyncRound | undefined;

  constructor(private readonly service: string, private readonly ports: GatePorts) {}

  wrap(link: Link, side: "server" | "client"): Link {
    return new GatedLink(link, this, side);
  }

  /** The sync that an output has to wait for; undefined if it may leave now. The output must be encoded already. */
  check(): SyncRound | undefined {
    this.#isDirty ||= this.ports.hasChanged() || !this.ports.hasLease();
    if (!this.#isDirty) return this.#running;
    if (this.#next === undefined && this.#running === undefined) {
      outsideCalls(() => queueMicrotask(() => void this.#syncAll()));
    }
    return this.#next ??= new SyncRound();
  }

  /** Waits like an output. With `isForced` it syncs even if no write was seen. */
  async durable(isForced = false): Promise<void> {
    this.#isDirty ||= isForced;
    const round = this.check();
    await round?.ended;
    if (round?.outcome instanceof CellError) throw round.outcome;
  }

  /** Resolves when all currently held outputs have been sent or have failed. */
  async released(): Promise<void> {
    await (this.#next ?? this.#running)?.ended;
  }

  /** Does a blocking sync for all held outputs. On failure it throws UNAVAILABLE, and the outputs stay held. */
  syncBlocking(): void {
    this.#beginSync();
    try {
      this.ports.syncBlocking();
      this.#assertLease();
    } catch (error) {
      throw this.#onFailure(error);
    }
    this.#endAll("synced");
  }

  #endAll(outcome: "synced" | CellError): void {
    this.#running?.end(outcome);
    this.#next?.end(outcome);
    this.#next = undefined;
  }

  async #syncAll(): Promise<void> {
    while (this.#next !== undefined && this.#running === undefined) {
      const round = this.#running = this.#next;
      this.#next = undefined;
      try {
        this.#beginSync();
        await this.ports.sync();
        this.#assertLease();
        round.end("synced");
      } catch (error) {
        // Also fail the outputs that wait for the next sync, so that no output has to wait for two timeouts.
        this.#endAll(this.#onFailure(error));
      }
      this.#running = undefined;
    }
  }

  /** Marks the start of a sync. It covers all writes so far, so their file events are discarded. */
  #beginSync(): void {
    this.ports.hasChanged();
    this.#isDirty = false;
  }

  #assertLease(): void {
    if (!this.ports.hasLease()) throw new CellError("FAILED_PRECONDITION", "the lease of its node is over");
  }

  #onFailure(cause: unknown): CellError {
    this.#isDirty = true;
    const message = `the latest writes of ${this.service} may not have been copied: ${toCellError(cause).message}`;
    return unserved(new CellError("UNAVAILABLE", message, { cause }), this.service);
  }
}
