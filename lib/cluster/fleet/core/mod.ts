/**
 * The fleet without I/O: records, their spreading, placement, and this node's part of each plan. Clocks, keys, the network and
 * the supervisor come in as `FleetCoreOptions`, so the simulator runs the same code as the agent (testing/fleet_world.ts).
 *
 *     records ──▶ plan ──▶ steward ──order──▶ supervisor
 *        ▲   (placement)      │
 *        └─────holding────────┘
 *
 * A plan is a pure function of the records and the members (service_plan.ts). A steward remembers timers only, so a node that
 * crashes at any step goes on from its records and from what runs.
 */
export { FleetCore, type FleetCoreOptions } from "./fleet_core.ts";
export type { Ending, FleetHost, FleetLeases, LocalState, Order } from "./fleet_host.ts";
export * from "./fleet_records.ts";
export { type Candidate, place, scoreOf } from "./placement.ts";
export { MANAGERS_BYTES_MAX, NOTE_BYTES_MAX, REPLICAS_MAX } from "./record_bodies.ts";
export type { StoredEntry } from "./record_keeper.ts";
export { LISTEN_MS_MAX } from "./record_spreader.ts";
export { type FleetMember, obeys, type RosterNode } from "./fleet_roster.ts";
export { type Change, ServiceChanges } from "./service_changes.ts";
export type { Sizing } from "./service_edits.ts";
export { type Plan, type Wishes, wishesOf } from "./service_plan.ts";
export { isPersonal, readRecord } from "./signed_record.ts";
export type { FleetKeys, RecordWriter } from "./writer_book.ts";
