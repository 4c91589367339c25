/**
 * `exactly-one` guarantees at most one instance of a service in the whole cluster, under any partition. Placement
 * chooses the node, but each side of a partition would choose its own. So the chosen node must also own a key in the
 * Raft store.
 *
 * **The key** `cell/exactly-one/SERVICE` is attached to a lease, and is deleted when the lease ends. The revision of its
 * creation is the fencing token (fence). The agent renews the lease (`lease_renewer.ts`, driven by `lease_manager.ts`).
 * `lib/base/lease_timing.ts` has all times that follow from the lease's length.
 *
 * **The permit.** After each renewal, the agent puts the worker's deadline in a `PermitFile`: four fifths of the granted
 * lease after the renewal was requested. The rest allows for clock drift. The worker sets a kernel timer that kills it at
 * the deadline (`lib/worker/enforce_lease.ts`), which works even with a dead agent, a blocked event loop or after SIGSTOP.
 * A new agent finds the file and continues renewing, so an upgrade interrupts nothing.
 *
 * **The length** is 15 s, unless a copy of the service's data could take over. It then is 5 s on a machine without stalls
 * (`machine_lease.ts`), or `failover_after`. An agent that is about to restart takes 15 s for all. The length changes under
 * the running worker, and each step is safe if the next never comes:
 *
 *     the new length covers the worker's deadline ▶ the store grants a second lease ▶ the permit names it ▶ the key moves
 *
 * The first step takes seconds for a shorter lease, since a deadline is never cut. The permit is extended again only once
 * the key is seen on the new lease. The move compares the key's revision, so a late one cannot undo the next.
 *
 * **Handing over.** A running worker holds a lock on the permit file. The agent releases a lease only after it has
 * acquired that lock and withdrawn the permit. So a move lasts one drain and one start, without waiting for the lease
 * to expire.
 *
 * **An exemption.** While no other node may take over, the permit has no deadline and needs no store. The agent still
 * keeps the lease whenever the store answers, so that the exemption can end without a restart. The worker keeps its
 * fence even if that lease is a later one. A key without a lease would block an agent of an earlier version forever.
 * Only the lease of data on a cluster of one is left to expire, so that an idle service costs no requests.
 *
 * **Invariants**, checked in simulated partitions against the real Raft and store (`testing/`): no two workers live at
 * the same time; a worker's fence is never below an earlier worker's, and is higher if it runs on another node; after a
 * partition heals, a worker runs again.
 *
 * **Rejected alternatives** (docs/internals/decisions/0069): a lease that the worker holds itself; an agent that kills
 * the worker; a queue of waiting nodes.
 */
export { LeaseManager } from "./lease_manager.ts";
