/**
 * The API of the node agent (`lib/agent`): its methods and their types, for its callers and for the agent itself.
 *
 * The agent is a service like any other: it has a schema, a socket, and a name (`nucleus`) that it holds as a lock. So
 * `cell call nucleus status` works without this part, and so does a client in any language. Cell's own commands and
 * workers are compiled against the schema, so that between different versions only incompatible methods fail.
 *
 * **Each method is declared once.** A signature in an `_api.ts` file gives its parameters and result, and the tags
 * after it define who may call it. From these, `make vectors` generates the schemas and `method_lists.json`, and
 * `agentCalls` builds the typed client. The results are checked in because reading types needs the compiler, which the
 * agent and its workers never load. A test fails when they are outdated.
 *
 * **Tags.** This node's processes outside of a sandbox may call every method. Each method needs one of the first three
 * tags.
 * - `@local`: only those processes may call it. Such a method serves this node's own processes, or decides which
 *   cluster the node is in.
 * - `@remote`: the commands and agents of this node's managers may also call it.
 * - `@process`: every process of a service may need it. Sandboxed ones may call it too, unless it is `@unsandboxed`.
 * - `@idempotent`: a second execution changes nothing, so a call that may have run is retried.
 *
 * **There are two schemas.** Commands and the agent load `AGENT_SCHEMA`. A process of a service loads `PROCESS_SCHEMA`,
 * which has only the `@process` methods.
 */
export { agentCalls, type AgentConnection } from "./client_stubs.ts";
export * from "./supervision_api.ts";
export * from "./bundle_api.ts";
export * from "./cluster_api.ts";
export type * from "./cluster_backup_api.ts";
export type * from "./data_transfer_api.ts";
export type * from "./delegation_api.ts";
export type * from "./domains_api.ts";
export type * from "./data_gate_api.ts";
export type * from "./events_api.ts";
export type * from "./stored_events_api.ts";
export type * from "./data_api.ts";
export type * from "./species_api.ts";
export type * from "./access_api.ts";
export type * from "./apps_api.ts";
export type * from "./exec_api.ts";
export type * from "./findings_api.ts";
export type * from "./fleet_api.ts";
export type * from "./gateway_feed_api.ts";
export type * from "./history_api.ts";
export { NO_RELEASE } from "./history_api.ts";
export type * from "./images_api.ts";
export type * from "./keys_api.ts";
export type * from "./lend_api.ts";
export type * from "./logs_api.ts";
export type * from "./verification_api.ts";
export type * from "./notify_api.ts";
export * from "./preview_api.ts";
export type * from "./process_counters_api.ts";
export type * from "./removed_data_api.ts";
export type * from "./runs_api.ts";
export type * from "./sandbox_api.ts";
export * from "./scaling_api.ts";
export type * from "./authority_api.ts";
export { isOlderNode, olderNodesText, OLDEST_PEER_VERSION } from "./older_nodes.ts";
export { findMember, isIdOf, shortNodeId } from "./find_member.ts";
export { HEARTBEAT_PAGE_BYTES, HeartbeatPage, type IdleLoad } from "./shared_memory_heartbeat.ts";
export { IDLE_MS_MIN } from "./min_idle_time.ts";
export type { AgentMethods } from "./agent_methods.ts";
export { PROCESS_SCHEMA } from "./process_schema_subset.ts";
export { AGENT_SCHEMA, METHOD_LISTS, schemaOption, type Signatures } from "./agent_schema.ts";
export type * from "./registry_api.ts";
export { assertNodeAnswers } from "./reachable_node.ts";
export * from "./release_variables.ts";
export type * from "./generated_secrets_api.ts";
export type * from "./secrets_api.ts";
export type * from "./sites_api.ts";
export type * from "./stages_api.ts";
export type * from "./upgrade_api.ts";
export { STOPPED_NOTE } from "./stopped_scaling_note.ts";
export type * from "./open_call_api.ts";
export { DELAYED_START_VARIABLE } from "./release_variables.ts";
export type * from "./databases_api.ts";
