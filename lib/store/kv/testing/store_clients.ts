import type { OtherClients } from "../../../raft/core/testing/fault_storm.ts";
import { Asker, type StoreGroup } from "./asker.ts";
import { LeaseKeepers } from "./lease_keepers.ts";
import { LockClient, LockRecord } from "./lock_client.ts";
import { SessionClient } from "./session_client.ts";
import { Watcher } from "./watcher.ts";

/** What was done in all storms, to know that they let something through. */
export interface StoreReport {
  requests: number;
  changes: number;
  locks: number;
}

/** In some storms, a watch that is cut off for a while has to begin anew. */
const HISTORIES = [5, 50, 100_000];

/** Clients that lock, watch and repeat their requests, in a storm. */
export class StoreClients implements OtherClients {
  readonly #asker: Asker;
  readonly #keepers: LeaseKeepers;
  readonly #sessions: readonly SessionClient[];
  readonly #watchers: readonly Watcher[];
  readonly #lock = new LockRecord();

  constructor(private readonly group: StoreGroup, private readonly report: StoreReport) {
    const asker = this.#asker = new Asker(group);
    const historyChangesMax = group.chance.pick(HISTORIES);
    asker.command({ caller: "", action: { kind: "configure", settings: { historyChangesMax } } }, () => {});
    this.#keepers = new LeaseKeepers(asker);
    this.#sessions = ["one", "two"].map((name) => new SessionClient(asker, name));
    this.#watchers = [new Watcher(asker), new Watcher(asker)];
    for (let client = 0; client < 3; client++) new LockClient(asker, this.#keepers, this.#lock);
  }

  stop(): void {
    this.#asker.stop();
    this.#keepers.stop();
  }

  check(): void {
    const { store } = this.group.leader!.machine;
    for (const client of [...this.#sessions, ...this.#watchers]) client.check(store);
    for (const { done } of this.#sessions) this.report.requests += done;
    for (const { seen } of this.#watchers) this.report.changes += seen;
    this.report.locks += this.#lock.entered;
  }
}
