/**
 * Lets the runtime's HTTP servers accept from a listening socket that outlives them, and takes single connections from
 * them. Linux only. It has a `mod.ts` of its own because only the gateway loads it.
 */
export { canShareListeningSockets, ListeningSocket, PLACEHOLDER_ADDRESS } from "./listening_socket.ts";
export { HeldConnection } from "./held_connection.ts";
export { connectionsAt, isStillOpen, ownDescriptors, type OwnSocket } from "./own_sockets.ts";
export { isDescriptorFreeBelow, type PeerConnection, peerConnections } from "./descriptor_limit.ts";
