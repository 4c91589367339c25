/**
 * How a connection that is in use moves from its Unix socket into shared memory: the messages of both sides, their
 * order, and the proof that each side belongs to the same user. `docs/internals/protocol.md` is the normative text.
 *
 * **The connection moves while calls go over it.** Each direction moves by itself, at a frame that says so. Everything
 * before that frame is in the socket, everything after it in the ring. So the order of frames stays, and the protocol
 * above notices nothing. `docs/internals/decisions/0017-a-connection-moves-while-it-is-used.md` has the alternatives.
 *
 * **Each side proves that it has the user's secret**, over fresh nonces of both sides, before memory is mapped. The
 * kernel has already said that both are the same user. The proof keeps out a process that runs as this user but was
 * given only a socket and not the home, in a container or a sandbox. Each direction has a label of its own. Without it,
 * a side that lacks the secret could send a proof back to its author.
 *
 * **A server in a sandbox cannot open the client's descriptor.** Its challenge names a mailbox, to which the client posts
 * the descriptor before it makes its offer. An older client skips that name, is refused, and stays on the socket.
 *
 * **Failing to move costs nothing.** Until both sides have mapped the memory, either may leave the connection on the
 * socket. After that, and whenever a side says what no correct peer says, the connection ends.
 *
 * **Two state machines** without I/O, time or memory of their own: payloads come in, actions go out, and a driver of a
 * few lines performs them (`lib/shm/link/transport_upgrade_driver.ts`). So the tests try every message in every state.
 */
export type { MailedMemory, UpgradeAction } from "./state_machine_action.ts";
export { ClientUpgrade } from "./client_upgrade.ts";
export { type MemoryHandle, readUpgrade, type UpgradeMessage, writeUpgrade } from "./upgrade_message.ts";
export { ServerUpgrade } from "./server_upgrade.ts";
