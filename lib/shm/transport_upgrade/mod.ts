/**
 * The handshake that switches a live connection from its Unix socket to shared memory: the messages of both sides,
 * their order, and the proof that both belong to the same user. `docs/internals/protocol.md` is the normative text.
 *
 * **The connection switches while it carries calls.** Each direction switches separately, at a marker frame. Everything
 * before that frame goes through the socket, and everything after it through the ring. So frames keep their order, and
 * the protocol above notices nothing. `docs/internals/decisions/0017-a-connection-switches-to-shared-memory.md` has the
 * alternatives.
 *
 * **Each side proves that it has the user's secret**, over fresh nonces from both sides, before memory is mapped. The
 * kernel has already confirmed that both run as the same user. The proof also keeps out a process in a container or
 * sandbox that runs as this user but has only the socket and not the home. Each direction has its own label, or a side
 * without the secret could reflect a proof back to its author.
 *
 * **A server in a sandbox cannot open the client's descriptor.** Its challenge names a mailbox, to which the client
 * sends the descriptor before its offer. An older client ignores that name, is refused, and stays on the socket.
 *
 * **A failed upgrade is harmless.** Until both sides have mapped the memory, either may leave the connection on the
 * socket. A later failure, or any protocol violation, ends the connection.
 *
 * **Two state machines** without I/O, clock or shared memory: they take payloads and return actions, which a small
 * driver performs (`lib/shm/link/transport_upgrade_driver.ts`). So the tests can try every message in every state.
 */
export type { MailedMemory, UpgradeAction } from "./state_machine_action.ts";
export { ClientUpgrade } from "./client_upgrade.ts";
export { readUpgrade, type UpgradeMessage, writeUpgrade } from "./upgrade_message.ts";
export { ServerUpgrade } from "./server_upgrade.ts";
