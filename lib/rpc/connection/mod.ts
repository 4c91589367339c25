/**
 * The mechanisms that both ends of a connection use. `CallTable` finds the calls in flight, and `DeadlineQueue` and
 * `DeadlineSweep` end them at their deadlines. `IncomingStream` and `OutgoingStream` are streams with flow control.
 * `GrowingWindow` enlarges the window of a stream over ssh.
 * `SendWindow` keeps the long streams of proxy methods from filling the queue of a slow path.
 * `KeepAlive` and `DeadPeerDetector` close a connection whose peer is silent.
 */
export { type Context, keepContext } from "./async_context.ts";
export { CallTable } from "./call_table.ts";
export { DeadPeerDetector } from "./dead_peer_detector.ts";
export { DeadlineQueue, type QueueEntry } from "./deadline_queue.ts";
export { DeadlineSweep, type Swept, SWEPT_FROM_MS, UNFIXED } from "./deadline_sweep.ts";
export { IncomingStream, type IncomingStreamOwner, itemCost } from "./incoming_stream.ts";
export { KeepAlive, type KeepAliveOwner } from "./keep_alive.ts";
export { isStreamSource, OutgoingStream, type OutgoingStreamOwner, type StreamSource } from "./outgoing_stream.ts";
export { type OutputHold, outputHold, setOutputHold } from "./output_hold.ts";
export { PushedStream } from "./pushed_stream.ts";
export { SendWindow, WINDOW_PING_ID } from "./send_window.ts";
