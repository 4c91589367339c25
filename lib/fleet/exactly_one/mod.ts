/**
 * `exactly-one` guarantees at most one instance of a service in the whole cluster, under any partition. Placement
 * chooses the node, but each side of a partition would choose its own. So the chosen node must also own a key in the
 * Raft store.
 *
 * **The key** `cell/exactly-one/SERVICE` is attached to a lease of 15 s, and is deleted when the lease ends. Its
 * revision is the fencing token (fence). The agent renews the lease every 2 s (`lease_renewer.ts`, driven by
 * `lease_manager.ts`).
 *
 * **The permit.** After each renewal, the agent puts the worker's deadline in a `PermitFile`: 12 s after the renewal was
 * requested. The other 3 s allow for clock drift. The worker sets a kernel timer that kills it at the deadline
 * (`lib/worker/enforce_lease.ts`), which works even with a dead agent, a blocked event loop or after SIGSTOP. A
 * new agent finds the file and continues renewing, so an upgrade interrupts nothing.
 *
 * **A shorter lease.** `failover_after` shortens the lease, and all other times with it (`lib/base/lease_timing.ts`). The
 * permit is four fifths of the time that the store has granted, never of the setting, and its lease keeps its length. For
 * another length the agent drains the worker, releases the lease and claims a new one. Moving the key to a new lease
 * would save that restart, but a request that arrived late could then shorten the lease under a running worker.
 *
 * **Handing over.** A running worker holds a lock on the permit file. The agent releases a lease only after it has
 * acquired that lock and withdrawn the permit. So a move lasts one drain and one start, without waiting for the lease
 * to expire.
 *
 * **An exemption.** While no other node may take over, the permit has no deadline and needs no store. The agent still
 * keeps the lease whenever the store answers, so that the exemption can end without a restart. The worker keeps its
 * fence even if that lease is a later one. A key without a lease would block an agent of an earlier version forever.
 *
 * **Invariants**, checked in simulated partitions against the real Raft and store (`testing/`): no two workers live at
 * the same time; a worker's fence is never below an earlier worker's, and is higher if it runs on another node; after a
 * partition heals, a worker runs again.
 *
 * **Rejected alternatives** (docs/internals/decisions/0069): a lease that the worker holds itself; an agent that kills
 * the worker; a queue of waiting nodes.
 */
export { LeaseManager } from "./lease_manager.ts";
