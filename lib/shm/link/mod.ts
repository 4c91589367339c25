/**
 * Connections between processes of one machine. `local_transport.ts` dials and listens. `LocalLink` begins on the Unix
 * socket, and `UpgradeDriver` moves it into shared memory, with a `SegmentMailbox` if the server is in a sandbox.
 * Afterwards the socket carries only the `Doorbell`.
 */
export { dialLocal, listenLocal, type LocalTransport } from "./local_transport.ts";
