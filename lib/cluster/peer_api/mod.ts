/**
 * The calls between agents. Every method name and field name here is part of the wire protocol.
 *
 * **One table.** A row of `peer_methods.ts` declares a method: its parameters, its result, who may call it, its
 * timeout and the first version that has it. The schema and the types (`peer_schema.ts`) and the client
 * (`peer_client.ts`) are derived from the table.
 *
 * **One check.** The module that implements a method registers its handler with `answer` (`peer_handlers.ts`). Each
 * handler is wrapped in a check of the caller against the row's required `from` field. Registering a second handler for
 * a method throws.
 *
 * **Pipes** are methods that tunnel a connection. `ConnectionQuota` keeps a single node from using up all of them.
 * - `relay` forwards bytes to an instance that cannot be reached directly. They are encrypted end to end.
 * - `agent` connects a command on another node to this agent's own methods, so remote commands need no second set of
 *   methods. Only the methods that are meant for other nodes are offered.
 *
 * A machine without a certificate can call only `join_schema.ts`.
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
  SEALED_FILE_BYTES_MAX,
  SPECIES_CALLERS_MAX,
  TUNNEL_WINDOW_BYTES,
} from "./peer_methods.ts";
export { PEER_SCHEMA, type PeerApi, type PeerValue } from "./peer_schema.ts";
export type { PeerMethod } from "./peer_method.ts";
export { EARLIER_BACKUP_KEYS_MAX } from "./backup_methods.ts";
