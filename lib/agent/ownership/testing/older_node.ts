import type { ReplicaPorts } from "../../../data/replication/mod.ts";
import type { Platter } from "../../../data/replication/testing/simulated_disk.ts";

/**
 * Makes a replica act like one of Cell 0.2.0, which has the same rules without reservations. It never makes one, does not
 * see one, and copies the unknown field of the record that it has read into those that it writes.
 */
export function asOlder(ports: ReplicaPorts, platter: Platter): ReplicaPorts {
  let reservedEpoch: number | undefined;
  platter.state &&= { ...platter.state, reservation: undefined };
  return {
    ...ports,
    policy: (keys, situation) => ({ ...ports.policy(keys, situation), reservedFor: undefined }),
    reportedEpoch: () => 0,
    store: {
      ...ports.store,
      async read() {
        const { record, ...stored } = await ports.store.read();
        reservedEpoch = record?.reservedEpoch;
        return { ...stored, record: record && { ...record, reservedEpoch: undefined } };
      },
      swap: (revision, record) => ports.store.swap(revision, { ...record, reservedEpoch }),
    },
  };
}
