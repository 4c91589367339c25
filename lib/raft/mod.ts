/**
 * Raft: a few machines agree on one log, and go on when a minority of them fails. This module has the algorithm alone. It
 * does no I/O and reads no clock, so the same code runs in the store and in the simulator.
 *
 *     quorum/      what a set of voters has decided: how far the log is committed, how a vote stands
 *     membership/  how that set changes without two majorities at once
 *     core/        one member: elections, replication, reads, snapshots
 *
 * Read them in this order. The essay of `core/` has the algorithm, its invariants and the rejected alternatives.
 * `testing/` has a checker of linearizability for the histories of clients.
 *
 * **A member is a state machine** (`Raft`). Its driver gives it messages, the time and the disk's reports. `take` returns
 * the entries to write, the messages to send and the entries to apply. The core holds a message back until the write that
 * it depends on is durable, so a driver cannot send it too early.
 *
 * **The store has three layers.** This module orders commands and does not read them. `lib/store/kv` applies them to keys and
 * values. `lib/store` drives both, with a disk and with connections between the members.
 *
 * **Only the store uses Raft.** `exactly-one`, the owners of replicated data, and schedules use it through the store.
 * Raft stops without a majority, so two machines would stop when one dies. Membership (`lib/cluster/gossip`), services
 * (`lib/fleet`) and events (`lib/events`) therefore do without it.
 */
export * from "./core/mod.ts";
export {
  type Change,
  type Configuration,
  configurationOf,
  decodeConfiguration,
  encodeConfiguration,
  isVoter,
  type MemberId,
  membersOf,
} from "./membership/mod.ts";
