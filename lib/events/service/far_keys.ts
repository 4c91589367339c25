import type { Job } from "../core/mod.ts";
import type { FarKey } from "../storage/mod.ts";

/** The keys of one handler, derived by one rule, that one peer may not have finished. */
interface KeySet extends Pick<FarKey, "peer" | "keyRule"> {
  readonly keys: Set<string>;
}

/** The keys whose numbered events a far node may not have run yet. Later events of such a key go to no other node. */
export class FarKeys {
  readonly #byHandler = new Map<string, KeySet[]>();

  constructor(keys: readonly FarKey[]) {
    for (const key of keys) this.add(key);
  }

  add({ peer, handler, keyRule, key }: FarKey): void {
    const sets = this.#byHandler.get(handler) ?? [];
    const set = sets.find((one) => one.peer === peer && one.keyRule === keyRule);
    if (set !== undefined) set.keys.add(key);
    else this.#byHandler.set(handler, [...sets, { peer, keyRule, keys: new Set([key]) }]);
  }

  /**
   * Returns the peers that `job` has to wait for. Keys of different rules cannot be compared, so they count as equal. An
   * adopted job waits for none: two nodes with events for each other would wait forever.
   */
  peersAheadOf({ backlog, event, key, keyRule }: Job): string[] {
    if (key === null || event.sequence < 0) return [];
    const sets = this.#byHandler.get(backlog.handler) ?? [];
    return sets.filter((set) => set.keyRule !== keyRule || set.keys.has(key)).map(({ peer }) => peer);
  }
}
