/**
 * The event protocol between agents. `PeerChannels` carries deliveries and their outcomes, and `message_codecs.ts`
 * encodes and validates every message.
 *
 * **Handlers are known before they run.** Each node declares the handlers that it finds in the manifests of its
 * releases and in its `cell run` processes. `HandlerSyncer` exchanges declarations between agents and keeps them on
 * disk. So a service misses no events while it sleeps or its node is down.
 *
 * Turned down: declarations in gossip's catalog. A type does not fit a datagram, and the catalog hides a node that is
 * down.
 */
export { type EventCluster, HandlerSyncer } from "./handler_syncer.ts";
export {
  ACKNOWLEDGEMENTS,
  codecOf,
  type MessageCodec,
  type MovedEvent,
  type NodeCounts,
  NUMBERED_EVENTS,
  QUESTIONS,
  type Questions,
  RECORD_COPY,
  type RecordCopy,
  SCHEDULE_FILE,
  SCHEDULE_TIME_MS_MAX,
  type StartedAttempt,
  SYNC_MESSAGE,
} from "./message_codecs.ts";
export { PeerChannels } from "./peer_channels.ts";
export { askPeer, requireAnswer } from "./ask_peer.ts";
