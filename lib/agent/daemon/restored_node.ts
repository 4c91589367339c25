import { isFinishedByAgent, readRestoreRecord, writeRestoreRecord } from "../../backup/cluster/mod.ts";
import { holdsWithin, logFailure, MINUTE, MS, toCellError } from "../../base/mod.ts";
import type { FleetWiring } from "../orchestration/mod.ts";
import type { GrantStore } from "../rights/mod.ts";
import { usedServicesOf } from "../supervisor/mod.ts";
import type { LocalServices } from "../services/mod.ts";

/** How long services wait for the databases that they use. A database may have a long log to replay. */
const START_MS_MAX = 5 * MINUTE;
const POLL_MS = 200 * MS;

/** The dependencies of a `RestoredNode`. */
export interface RestoredNodeOptions {
  readonly local: LocalServices;
  readonly kept: FleetWiring;
  readonly grants: GrantStore;
  log(line: string): void;
}

/**
 * The agent's part of a restore: it removes the grants that have ended, takes the restored data over, and starts
 * databases before their users.
 */
export class RestoredNode {
  readonly #record = readRestoreRecord();
  /** The restored services with data that have not come up yet, each with the wait for it. */
  readonly #starting = new Map<string, Promise<void>>();

  constructor(private readonly options: RestoredNodeOptions) {
    // The agent serves no request yet, so nobody gets in before the removals are stored.
    options.grants.assume(this.#record?.removals ?? []);
    for (const { service } of this.#record?.takeovers ?? []) this.#starting.set(service, this.#untilStarted(service));
  }

  /** Whether this agent runs a rehearsal. */
  get isDrill(): boolean {
    return this.#record?.isDrill === true;
  }

  /** See `TaskLeases.startWait`. Two services that use each other do not wait. */
  startWait(service: string, sha256: string): Promise<void> | undefined {
    if (this.#starting.size === 0) return undefined;
    const awaited = usedServicesOf(sha256).find((used) => this.#starting.has(used) && !this.#uses(used, service));
    return awaited === undefined ? undefined : this.#starting.get(awaited);
  }

  /** Takes the data over. Never throws: a service that it misses waits for `cell data takeover`. */
  async finish(): Promise<void> {
    const record = this.#record;
    if (record === undefined || isFinishedByAgent(record)) return;
    await this.options.kept.fleet.informed();
    for (const { service, epoch } of record.takeovers) {
      const ownPlace = record.isDrill ? null : record.plan.services.find(({ name }) => name === service)!.place;
      await this.#takeOver(service, epoch, ownPlace).catch((error: unknown) => {
        this.options.log(`error: ${service}: taking its restored data over: ${toCellError(error).message}`);
      });
    }
    const removals = await this.options.grants.storeAssumed().then(() => [], (error: unknown) => {
      this.options.log(`error: storing the grants after the restore: ${toCellError(error).message}`);
      return record.removals ?? [];
    });
    logFailure(this.options.log, "error: recording the end of the restore", () => {
      if (readRestoreRecord() !== undefined) writeRestoreRecord({ ...record, takeovers: [], removals });
    });
  }

  async #takeOver(service: string, epoch: number, ownPlace: string | null): Promise<void> {
    const data = await this.options.kept.leases.load();
    const { disk } = data.add(service);
    // An earlier agent may have come this far.
    if (!disk.isIntact()) await data.takeOverData(service, epoch, 0);
    if (ownPlace !== null) await data.transfers.adoptBackup(service, ownPlace, disk.state!);
  }

  async #untilStarted(service: string): Promise<void> {
    const { local: { supervisor }, kept: { fleet } } = this.options;
    const isSettled = (): boolean => {
      const view = supervisor.core.service(service);
      const plan = fleet.plan(service);
      return (view?.up ?? 0) > 0 || view?.state === "down" || plan?.size.isStopped === true || plan?.wanted === 0;
    };
    await holdsWithin(START_MS_MAX, isSettled, { intervalMs: POLL_MS, signal: fleet.ended });
    this.#starting.delete(service);
  }

  /** Whether `service` is `other`, or uses it, also through further services. */
  #uses(service: string, other: string): boolean {
    const reached = new Set([service]);
    for (const name of reached) {
      for (const used of usedServicesOf(this.options.kept.packagesOf(name)[0] ?? "")) reached.add(used);
    }
    return reached.has(other);
  }
}
