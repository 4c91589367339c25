import { CellError, MS, SECOND, toCellError, unserved } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { type OutputHold, outsideCalls } from "../../rpc/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { databaseOf } from "../watch/mod.ts";
import { GatedLink } from "./gated_link.ts";
import { SyncRound } from "./sync_round.ts";

/** How long outputs wait for a file that cannot be copied. Another call may have mapped it only for a moment. */
export const UNCOVERED_WAIT_MS: number = SECOND;
const UNCOVERED_RETRY_MS = 20 * MS;

type UncoveredFile = NonNullable<WriteCoverage["uncovered"]>;

/** The dependencies of `OutputGate`. */
export interface GatePorts {
  /** Whether the folder was written since the last call. */
  hasChanged(): boolean;
  /** The paths whose changes up to the last `hasChanged` no finished sync covers; undefined if they are not known. */
  unsyncedPaths?(): readonly string[] | undefined;
  hasLease(): boolean;
  /** See `PermitFile.isSoleCopy`. */
  isSoleCopy(): boolean;
  /** Resolves when the copies have all writes from before this call that can be copied. */
  sync(): Promise<WriteCoverage>;
  /** Like `sync`, but blocks instead of using the event loop. */
  syncBlocking(): WriteCoverage;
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
  /** The rounds that have arrived without a file. They end with a later one. */
  readonly #incomplete: SyncRound[] = [];
  /** Since when each sync has lacked a file. */
  #uncoveredSinceMs: number | undefined;
  #hasFollowers = false;
  #hasMapped = false;

  constructor(private readonly service: string, private readonly ports: GatePorts) {}

  /**
   * Whether the program may make writes that cause no event and that the copies lack. A mapping that began while there
   * was no follower has to be checked again once there may be one.
   */
  get isInDoubt(): boolean {
    return this.#uncoveredSinceMs !== undefined || (this.#hasMapped && !this.#hasFollowers && !this.ports.isSoleCopy());
  }

  /** Notes that the program maps a file for writing, which counts as a write. */
  onMapping(): void {
    this.#hasMapped = this.#isDirty = true;
  }

  wrap(link: Link, side: "server" | "client"): Link {
    return new GatedLink(link, this, side);
  }

  /** The sync that an output has to wait for; undefined if it may leave now. The output must be encoded already. */
  check(): SyncRound | undefined {
    if (!this.#isDirty && (this.ports.hasChanged() || !this.ports.hasLease() || this.isInDoubt)) this.#isDirty = true;
    if (!this.#isDirty) return this.#running;
    if (this.#next === undefined && this.#running === undefined) {
      outsideCalls(() => queueMicrotask(() => void this.#syncAll()));
    }
    return this.#next ??= new SyncRound();
  }

  /** Waits like an output. */
  async durable(): Promise<void> {
    const round = this.check();
    await round?.ended;
    if (round?.outcome instanceof CellError) throw round.outcome;
  }

  /** See `OutputHold.durableBesides`. */
  durableBesides(database: string): Promise<void> | undefined {
    if (this.ports.hasChanged()) this.#isDirty = true;
    const isOwn = (path: string): boolean => (databaseOf(path) ?? path) === database;
    return !this.isInDoubt && this.ports.unsyncedPaths?.()?.every(isOwn) ? undefined : this.durable();
  }

  /** Like `durable`, but ignores the files that cannot be copied: a program that waits here could never close them. */
  async arrived(): Promise<void> {
    const round = this.check();
    await round?.arrived;
    if (round?.outcome instanceof CellError && !round.hasArrived) throw round.outcome;
  }

  /** Resolves when all currently held outputs have been sent or have failed. */
  async released(): Promise<void> {
    await (this.#next ?? this.#running)?.ended;
  }

  /** Does a blocking sync for all held outputs. On failure it throws UNAVAILABLE, and the outputs stay held. */
  syncBlocking(): void {
    this.#beginSync();
    try {
      const coverage = this.ports.syncBlocking();
      this.#onSynced(coverage);
      if (coverage.uncovered !== null) throw uncoveredError(coverage.uncovered);
    } catch (error) {
      throw this.#onFailure(error);
    }
    this.#endAll("synced");
  }

  #endAll(outcome: "synced" | CellError): void {
    this.#endIncomplete(outcome);
    this.#running?.end(outcome);
    this.#next?.end(outcome);
    this.#next = undefined;
  }

  #endIncomplete(outcome: "synced" | CellError): void {
    for (const round of this.#incomplete.splice(0)) round.end(outcome);
  }

  async #syncAll(): Promise<void> {
    while (this.#next !== undefined && this.#running === undefined) {
      const round = this.#running = this.#next;
      this.#next = undefined;
      try {
        this.#beginSync();
        const coverage = await this.ports.sync();
        this.#onSynced(coverage);
        round.arrive();
        this.#incomplete.push(round);
        if (coverage.uncovered === null) this.#endIncomplete("synced");
        else await this.#retryOrRefuse(coverage.uncovered);
      } catch (error) {
        // Also fail the outputs that wait for the next sync, so that no output has to wait for two timeouts.
        this.#endAll(this.#onFailure(error));
      }
      this.#running = undefined;
    }
  }

  async #retryOrRefuse(file: UncoveredFile): Promise<void> {
    if (performance.now() - this.#uncoveredSinceMs! >= UNCOVERED_WAIT_MS) {
      return this.#endIncomplete(this.#onFailure(uncoveredError(file)));
    }
    this.#isDirty = true;
    this.#next ??= new SyncRound();
    await Bun.sleep(UNCOVERED_RETRY_MS);
  }

  /** Marks the start of a sync. It covers all writes so far, so their file events are discarded. */
  #beginSync(): void {
    this.ports.hasChanged();
    this.#isDirty = false;
  }

  /** Throws if the lease is over. */
  #onSynced({ hasFollowers, uncovered }: WriteCoverage): void {
    if (!this.ports.hasLease()) throw new CellError("FAILED_PRECONDITION", "the lease of its node is over");
    this.#hasFollowers = hasFollowers;
    this.#uncoveredSinceMs = uncovered === null ? undefined : this.#uncoveredSinceMs ?? performance.now();
  }

  #onFailure(cause: unknown): CellError {
    this.#isDirty = true;
    const message = `the latest writes of ${this.service} may not have been copied: ${toCellError(cause).message}`;
    return unserved(new CellError("UNAVAILABLE", message, { cause }), this.service);
  }
}

function uncoveredError({ path, reason }: UncoveredFile): CellError {
  const advice =
    "If you can afford to lose the file, add it to [cell.data] exclude. For other remedies: cell help guide data";
  return new CellError("FAILED_PRECONDITION", `${JSON.stringify(path)} cannot be copied: ${reason}. ${advice}`);
}
