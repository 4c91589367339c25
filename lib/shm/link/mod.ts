/**
 * Connections between processes on one machine. `local_transport.ts` dials and listens. `LocalLink` starts on the Unix
 * socket, and `UpgradeDriver` switches it to shared memory, using a `SegmentMailbox` if the server is in a sandbox.
 * Afterwards the socket carries only the wake-up signals of the `Doorbell`.
 */
export { dialLocal, listenLocal, type LocalTransport } from "./local_transport.ts";
