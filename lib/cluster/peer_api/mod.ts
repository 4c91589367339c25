/**
 * The calls between agents. Every method name and field name here is on the wire.
 *
 * **One table.** A row of `peer_methods.ts` declares a method: its parameters, its result, who may call it and how long the
 * caller waits. The schema and the types (`peer_schema.ts`) and the client (`peer_client.ts`) come from the table.
 *
 * **One check.** The module that does the work registers its handler with `answer` (`peer_handlers.ts`). The agent's port
 * gets each handler behind the check of the row's `from`, which is required. A second handler for a method is an error when
 * it is registered.
 *
 * **Pipes.** No single node can take all of them (`ConnectionQuota`).
 * - `relay` carries bytes to an instance that cannot be reached from outside. The two ends encrypt them.
 * - `agent` carries a command at another node to this agent's own methods. So a command can do there what it can do
 *   here, without a second set of methods. Only the methods that are meant for others are offered.
 *
 * A machine without a certificate gets `join_schema.ts` instead.
 */
export { agentPeer } from "./tunneled_agent_identity.ts";
export { callerHost } from "./caller_address.ts";
export { JOIN_SCHEMA, type JoinAnswer, type JoinRequest, KNOWS_ROOTS } from "./join_schema.ts";
export type { Condition, LocalNode } from "./local_node_interface.ts";
export { peerClient } from "./peer_client.ts";
export { type PeerAnswers, type PeerCaller, PeerHandlers } from "./peer_handlers.ts";
export {
  CERTIFICATE_BATCH_MAX,
  CERTIFICATE_RECORDS_MAX,
  OUTDATED_MAX,
  type PeerMethod,
  SEALED_FILE_BYTES_MAX,
  SPECIES_CALLERS_MAX,
} from "./peer_methods.ts";
export { PEER_SCHEMA, type PeerApi, type PeerValue } from "./peer_schema.ts";
