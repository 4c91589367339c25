import { CellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { OutputHold } from "../../rpc/mod.ts";
import { GatedLink } from "./gated_link.ts";
import type { OutputGate } from "./output_gate.ts";
import type { SyncRound } from "./sync_round.ts";

/** The dependencies of `TrustingGate`. */
export interface TrustingPorts {
  /** See `SynchronousWrites.hasNew`. */
  hasSynchronousWrite(): boolean;
  hasLease(): boolean;
}

/**
 * The gate of a program with `trust_fsync`. The program's syncs return only when the copies have its writes, so its
 * outputs need not wait again. They wait at the `OutputGate` only without the lease, after a synchronous write, or
 * while a file cannot be copied.
 */
export class TrustingGate implements OutputHold {
  /** The round that covers the last synchronous write. Every output waits for it, since any may reveal that write. */
  #round: SyncRound | undefined;

  constructor(private readonly gate: OutputGate, private readonly ports: TrustingPorts) {}

  wrap(link: Link, side: "server" | "client"): Link {
    return new GatedLink(link, this, side);
  }

  /** See `OutputGate.check`. */
  check(): SyncRound | undefined {
    const hasFailed = this.#round?.outcome instanceof CellError;
    const mustWait = this.ports.hasSynchronousWrite() || !this.ports.hasLease() || this.gate.isInDoubt;
    if (mustWait || hasFailed) this.#round = this.gate.check();
    return this.#round?.outcome === "synced" ? undefined : this.#round;
  }

  durable(): Promise<void> {
    return this.gate.durable();
  }

  syncBlocking(): void {
    this.gate.syncBlocking();
  }
}
