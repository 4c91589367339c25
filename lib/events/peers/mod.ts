/**
 * What agents send each other about events. `PeerChannels` carries deliveries and their outcomes, and `message_codecs.ts` encodes
 * and checks every message.
 *
 * **Handlers are known before they run.** Each node declares the handlers in the manifests of its releases, and in its processes
 * of `cell run`. `HandlerSyncer` exchanges declarations between agents and keeps them on disk (docs/internals/decisions/0102). So a service
 * that sleeps, or whose node is down, misses nothing.
 */
export { type EventCluster, HandlerSyncer } from "./handler_syncer.ts";
export {
  type MessageCodec,
  type MovedEvent,
  type NodeCounts,
  QUESTIONS,
  type Questions,
  RECORD_COPY,
  type RecordCopy,
  SCHEDULE_FILE,
  type StartedAttempt,
} from "./message_codecs.ts";
export { PeerChannels } from "./peer_channels.ts";
export { askPeer, requireAnswer } from "./ask_peer.ts";
