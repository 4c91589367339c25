import { replaceMethod } from "../../../base/testing/mod.ts";
import { FaultStorm } from "../../../raft/core/testing/fault_storm.ts";
import { History } from "../change_history.ts";
import { LeaseClock } from "../lease_clock.ts";
import { LeasedKeys } from "../leases.ts";
import { OrderedMap } from "../btree/ordered_map.ts";
import { Sessions } from "../deduplication_sessions.ts";
import { ModelComparison } from "./model_comparison.ts";
import { StormClients } from "./storm_clients.ts";
import { STORE } from "./store_state_machine.ts";

/** Runs one seed of a kind of test. Throws if something is wrong. */
type Run = (seed: number) => void;

const compare: Run = (seed) => new ModelComparison(seed).run();
const storm: Run = (seed) => {
  const report = { requests: 0, changes: 0, locks: 0 };
  new FaultStorm(seed, STORE, (group) => new StormClients(group, report)).run();
};

/** A mistake that others have made, and how to make it here: `inject` gives what takes it back. */
export interface Bug {
  readonly name: string;
  readonly run: Run;
  /** It is found within so many seeds: ten times as many as it mostly takes. */
  readonly seeds: number;
  readonly inject: () => () => void;
}

export const BUGS: readonly Bug[] = [
  {
    name: "a lease takes keys with it that were overwritten without it",
    run: compare,
    seeds: 50,
    inject: () => replaceMethod(LeasedKeys.prototype, "remove", () => () => {}),
  },
  {
    name: "a held state changes with the store",
    run: compare,
    seeds: 50,
    inject: () =>
      replaceMethod(OrderedMap.prototype, "hold", () =>
        function (this: OrderedMap<never>) {
          return this;
        }),
  },
  {
    name: "a watch goes on behind changes that are no longer kept",
    run: storm,
    seeds: 50,
    inject: () => replaceMethod(History.prototype, "check", () => () => {}),
  },
  {
    name: "a request that was sent twice is done twice",
    run: storm,
    seeds: 50,
    inject: () => replaceMethod(Sessions.prototype, "answerOf", () => () => undefined),
  },
  {
    name: "sessions are missing in checkpoints",
    run: storm,
    seeds: 50,
    inject: () => replaceMethod(Sessions.prototype, "list", () => () => []),
  },
  {
    name: "a keep-alive is answered and forgotten",
    run: storm,
    seeds: 200,
    inject: () => replaceMethod(LeaseClock.prototype, "keepAlive", () => () => 1),
  },
];
