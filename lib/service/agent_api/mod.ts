/**
 * The API of the node agent (`lib/agent`): its methods and their types, for its callers and for the agent itself.
 *
 * The agent is a service like any other: it has a schema, a socket, and a name (`nucleus`) that is a lock. So
 * `cell call nucleus status` works without this part, and so does a client in any language. Our own commands and workers are
 * compiled against the schema, so that an agent and a command of different versions refuse only what does not fit.
 *
 * **One declaration.** The interfaces in `supervision_api.ts` and `cluster_api.ts` say what a method takes and gives,
 * `method_table.ts` who may call it. Everything else follows: `make vectors` writes the schemas, `agentCalls` makes the
 * typed client from them. The schemas are files because reading types takes the compiler, which the agent and its
 * workers never load; a test fails when they are not what the interfaces say.
 *
 * **Two sizes.** Commands and the agent load `AGENT_SCHEMA`. A process of a service loads `PROCESS_SCHEMA`, which has only
 * the methods that such a process calls.
 */
export { agentCalls, type AgentConnection } from "./client_stubs.ts";
export * from "./supervision_api.ts";
export * from "./cluster_api.ts";
export type * from "./events_api.ts";
export type * from "./fleet_api.ts";
export type * from "./process_counters_api.ts";
export type * from "./sandbox_api.ts";
export * from "./scaling_api.ts";
export type * from "./authority_api.ts";
export { findMember, isIdOf, shortNodeId } from "./find_member.ts";
export { COPIED_KEY, isClusterFault, NO_MAJORITY, OWN_STORE } from "./cluster_fault_warnings.ts";
export { HEARTBEAT_PAGE_BYTES, HeartbeatPage, type IdleLoad } from "./shared_memory_heartbeat.ts";
export { DELAYED_START_VARIABLE } from "./delayed_start_env_var.ts";
export { IDLE_MS_MIN } from "./min_idle_time.ts";
export { type AgentMethods, METHODS, SANDBOX_METHODS } from "./method_table.ts";
export { PROCESS_SCHEMA } from "./process_schema_subset.ts";
export { AGENT_SCHEMA } from "./agent_schema.ts";
export type * from "./registry_api.ts";
export { CANARY_VARIABLE, FENCE_VARIABLE, INSTALLED_VARIABLE, originIn } from "./release_variables.ts";
export type * from "./secrets_api.ts";
export { STOPPED_NOTE } from "./stopped_scaling_note.ts";
