/**
 * `exactly-one`: at most one instance of a service in the whole cluster, whatever is cut off from what. Placement says which
 * node should run it, but two sides of a partition each choose one. So the chosen node also needs a key in the Raft store.
 *
 * **The key** `cell/exactly-one/SERVICE` is created with a lease of 15 s, and goes with it. Its revision is the fence. The
 * agent renews the lease every 2 s (`lease_renewer.ts`, driven by `lease_manager.ts`).
 *
 * **The permit.** After each renewal the agent writes into a file until when the worker may live: 12 s from the moment at which
 * it asked. The other 3 s are for clocks of different speeds. The worker has the kernel kill it at that time
 * (`lib/agent/worker/enforce_lease.ts`), so it ends with a dead agent, a blocked event loop and after SIGSTOP alike. A
 * new agent finds the file and goes on renewing: an upgrade interrupts nothing.
 *
 * **Giving way.** A worker holds the lock of the permit's file. The agent gives a lease back only when it has got that lock
 * and withdrawn the permit. So a move takes a drain and a start, not a lease.
 *
 * **Invariants**, checked in simulated partitions against the real Raft and store (`testing/`): no two workers live at the
 * same time; a worker's fence is never below an earlier worker's, and above it on another node; after a partition one runs again.
 *
 * **Turned down** (docs/internals/decisions/0069): a lease that the worker holds itself; an agent that kills the worker; a queue of
 * waiting nodes.
 */
export { LeaseManager } from "./lease_manager.ts";
export { connectStore, KEY_PREFIX } from "./lease_store_requests.ts";
