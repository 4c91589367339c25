import type { RecordStore, ReplicaPorts } from "../../../data/replication/mod.ts";

/** Mistakes in the transitions of a reservation, which the simulation has to find. */
export const MISTAKES = [
  "the lease is dropped before the store has answered",
  "the record has a form that older nodes ignore",
  "the worker stays alone",
  "the agent does not wait for the worker's deadline",
] as const;

/** One of `MISTAKES`. */
export type Mistake = typeof MISTAKES[number];

/** Builds a mistake into a replica's use of the store. `SimulatedNode` makes those that concern the worker. */
export function withMistake(ports: ReplicaPorts, mistake: Mistake | undefined): ReplicaPorts {
  const { store } = ports;
  const withSwap = (swap: RecordStore["swap"]): ReplicaPorts => ({ ...ports, store: { ...store, swap } });
  switch (mistake) {
    case "the lease is dropped before the store has answered":
      return withSwap((revision, record) => store.swap(revision, record).catch(() => revision));
    case "the record has a form that older nodes ignore":
      return withSwap((revision, record) => store.swap(revision, { ...record, hasUnprotected: false }));
    default:
      return ports;
  }
}
