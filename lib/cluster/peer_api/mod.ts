/**
 * The calls between agents. Every method name and field name here is on the wire. `peer_schema.ts` puts the schema together
 * from its own methods and the `_methods.ts` files: exchanging what both know, starting a sleeping service, schemas, artifacts,
 * events, the records of kept services, and the list of roots. `local_node_interface.ts` is what the rest of the agent
 * provides to answer them. Two methods are pipes, of which no single node can take all (`ConnectionQuota`):
 * - `relay` carries bytes to an instance that cannot be reached from outside. The two ends encrypt them.
 * - `agent` carries a command at another node to this agent's own methods. So a command can do there what it can do
 *   here, without a second set of methods. Only the methods that are meant for others are offered.
 */
export { agentPeer } from "./tunneled_agent_identity.ts";
export { type ArtifactHost, type ArtifactPeer, SEALED_FILE_BYTES_MAX } from "./artifact_methods.ts";
export { callerHost } from "./caller_address.ts";
export { EVENT_ANSWER_MS_MAX, type EventAsker, type EventListener } from "./event_methods.ts";
export { type FleetListener, RECORDS_MS_MAX } from "./fleet_record_methods.ts";
export type { Condition, LocalNode } from "./local_node_interface.ts";
export {
  JOIN_SCHEMA,
  type JoinAnswer,
  type JoinRequest,
  KNOWS_ROOTS,
  PEER_SCHEMA,
  type PeerApi,
} from "./peer_schema.ts";
export { OUTDATED_MAX, type RootPeer, type RootsMessage } from "./root_key_methods.ts";
