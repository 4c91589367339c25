import type { OtherClients } from "../../../raft/core/testing/fault_storm.ts";
import { RetryingClient, type StoreGroup } from "./retrying_client.ts";
import { SimulatedLeaseExpirers } from "./simulated_lease_expirers.ts";
import { LockClient, LockRecord } from "./lock_client.ts";
import { ExactlyOnceClient } from "./exactly_once_client.ts";
import { WatchChecker } from "./watch_checker.ts";

/** What was done in all storms, to know that they let something through. */
export interface StoreReport {
  requests: number;
  changes: number;
  locks: number;
}

/** In some storms, a watch that is cut off for a while has to begin anew. */
const HISTORIES = [5, 50, 100_000];

/** Clients that lock, watch and repeat their requests, in a storm. */
export class StormClients implements OtherClients {
  readonly #client: RetryingClient;
  readonly #expirers: SimulatedLeaseExpirers;
  readonly #sessions: readonly ExactlyOnceClient[];
  readonly #watchers: readonly WatchChecker[];
  readonly #lock = new LockRecord();

  constructor(private readonly group: StoreGroup, private readonly report: StoreReport) {
    const retrying = this.#client = new RetryingClient(group);
    const historyChangesMax = group.chance.pick(HISTORIES);
    retrying.command({ caller: "", action: { kind: "configure", settings: { historyChangesMax } } }, () => {});
    this.#expirers = new SimulatedLeaseExpirers(retrying);
    this.#sessions = ["one", "two"].map((name) => new ExactlyOnceClient(retrying, name));
    this.#watchers = [new WatchChecker(retrying), new WatchChecker(retrying)];
    for (let client = 0; client < 3; client++) new LockClient(retrying, this.#expirers, this.#lock);
  }

  stop(): void {
    this.#client.stop();
    this.#expirers.stop();
  }

  check(): void {
    const { store } = this.group.leader!.machine;
    for (const client of [...this.#sessions, ...this.#watchers]) client.check(store);
    for (const { done } of this.#sessions) this.report.requests += done;
    for (const { seen } of this.#watchers) this.report.changes += seen;
    this.report.locks += this.#lock.entered;
  }
}
