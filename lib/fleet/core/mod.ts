/**
 * The fleet's logic, without I/O: records, their replication, placement, and this node's part of each plan. Clocks,
 * keys, the network and the supervisor are injected as `FleetCoreOptions`, so the simulator runs the same code as the
 * agent (testing/simulated_fleet.ts).
 *
 *     records ──▶ plan ──▶ reconciler ──order──▶ supervisor
 *        ▲   (placement)        │
 *        └─────node status──────┘
 *
 * A plan is a pure function of the records and the members (service_planner.ts). A reconciler's only state is its
 * timers, so a node that crashes at any step resumes from its records and its running services. Settings that are
 * deployed with a release are kept or rolled back with that release (size_trial.ts). If a merge pairs a release with
 * settings that differ from it in `[cell.data]`, a node repairs them (settings_repair.ts). The nodes of a service without
 * placement stand in its settings, and the planner takes them as they are (pinned_placement.ts). If the chosen node
 * gossips but cannot get the lease, another copy of the data stands in (stand_in_watch.ts).
 */
export { FleetCore, type FleetCoreOptions } from "./fleet_core.ts";
export type { Ending, FleetLeases, LocalState, Order, SupervisorPort } from "./supervisor_interface.ts";
export * from "./record_types.ts";
export { type Candidate, place, scoreOf } from "./placement.ts";
export { MANAGERS_BYTES_MAX, NOTE_BYTES_MAX } from "./record_body_codec.ts";
export { REPLICAS_MAX } from "./size_codec.ts";
export type { PlacementView } from "./placement_view.ts";
export { noRefusals, type StoredEntry } from "./record_store.ts";
export { LISTEN_MS_MAX } from "./record_spreader.ts";
export { type FleetMember, type MemberNode, obeys, unfitness } from "./fleet_membership.ts";
export { type Change, ServiceChanges } from "./service_change_commands.ts";
export { hasAllReplicas, hasWantedData, nodesWithWantedData } from "./data_placement.ts";
export { copyNodesOf, isCopyBeingReplaced, reachOf } from "./copy_placement.ts";
export { AppJournal, deployedSettings } from "./app_journal.ts";
export { canaryOf, OBSERVE_MS_DEFAULT } from "./canary.ts";
export { OLD_SPECIES_MAX, runningSpeciesOf } from "./old_species.ts";
export { SecretEdits } from "./secret_edits.ts";
export type { ListedName, SecretChange } from "./secret_changes.ts";
export { type Absence, absenceOf, nodesWithOwn, whereaboutsOf } from "./service_whereabouts.ts";
export { type DesiredState, type Plan, reportsOf } from "./service_plan.ts";
export { fingerprintOf, isPersonal, isRecordSubject, readRecord, serviceOf } from "./signed_record.ts";
export { PORT_CLAIMS, publishPortClaims, recordedPortClaims } from "./port_claims.ts";
export { portClaim, portOf, publishClaims, recordedClaims, SiteOwners, siteText } from "./site_claims.ts";
export { publishStatements, recordedStatements, SITE_RULES, type SiteStatement } from "./site_rules.ts";
export type { FleetKeys, RecordWriter } from "./writer_certificates.ts";
export type { ServiceStatusReport } from "./service_status_report.ts";
export type { Extensions, ExtensionType } from "./extensions.ts";
export { isPublicNode } from "./first_data_node.ts";
export type { AskedLease, Exemption, LeaseState, ReplicaSurroundings } from "./lease_terms.ts";
export { LAPTOP_LABEL } from "./node_absences.ts";
export { ROLLBACK_LABEL } from "./rollback_trial.ts";
export { MANY_NODES } from "./service_node_count.ts";
export { BATCH_RECORDS_MAX, offerOf } from "./record_exchange.ts";
export { dataText, type FoundFiles } from "./change_refusals.ts";
export { changedOn, isPinned, isPinnedTo, isStoppedOn, pinnedShares, pinnedTo, started } from "./pinned_placement.ts";
export { changedSizing, DEFAULT_SIZING } from "./service_record_edits.ts";
export { SURPLUS_MS } from "./service_reconciler.ts";
export { EXTENSION_PAYLOAD_BYTES_MAX } from "./extension_bounds.ts";
