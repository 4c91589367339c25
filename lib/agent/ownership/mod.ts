/**
 * Decides, without I/O, whether this node may run an `exactly-one` service and own its data. It joins three parts that
 * know nothing of each other:
 *
 *     placement ──chosen──▶ replica ──wants the lease──▶ lease
 *     (gossip)              (the store's record)         (the store's key)
 *         ▲                   │   ▲                        │
 *         └──hint, may run────┘   └─────────fence──────────┘
 *
 * Placement only proposes a node, and each side of a partition may propose its own. That node's replica wants the lease
 * only if its copy is in sync. With the lease it claims the data, and only then may a worker start. A node gives way in
 * the reverse order: the worker ends, the copies get the last writes, and the lease goes last. For a service without
 * `[cell.data]`, placement asks for the lease directly.
 *
 * Data that no other node is to take over is reserved for its owner (`dataPolicy`; `lib/data/replication` has the
 * transitions). Its worker is exempt from the lease, and its node gives way only to the target of a command.
 *
 * On a cluster of one, a service without data needs its lease only once, and again before a join (`lone_node.ts`).
 *
 * `decide` (`decision.ts`) has these rules as a function of plain facts, with one case for each `Mode`. `Ownership`
 * collects the facts after each change, and passes the decision on. `../copies` connects it to the agent.
 *
 * **Invariants**, checked in one simulation with the real `FleetCore`, `LeaseRenewer` and `Replica` (`testing/`). Only
 * `cell data takeover` may break the first two. It begins a second history, and both are kept.
 * - No answered write is lost.
 * - There are never two owners that answer.
 * - The service returns when the faults end.
 *
 * The simulation judges only answers, disks and the store, so it also checks a change of the rules. A new setting, kind
 * of node, fault or command is a row in the tables of `testing/fault_storm.ts`. `CELL_SEED` replays one storm.
 */
export { type Hold, Ownership } from "./ownership.ts";
export type { Copy, LoneFences } from "./ports.ts";
