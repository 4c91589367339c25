import type { CellError, GrowableBuffer } from "../../base/mod.ts";
import type { FrameSink } from "../wire/mod.ts";

/** A peer process on this machine, identified by the kernel. */
export interface LocalPeer {
  readonly kind: "process";
  readonly uid: number;
  /** The peer's process id; 0 if it is outside this process's pid namespace. */
  readonly pid: number;
  /** The descriptor of the connection's socket while it is open, for further queries about the peer. */
  readonly descriptor?: number | undefined;
}

/** A peer instance on any machine, identified by its certificate. */
export interface RemotePeer {
  readonly kind: "instance";
  /** The id of the peer's cluster. */
  readonly cluster: string;
  /**
   * For a peer of another cluster: the key of its authority, "ed25519:...". Its `service` then ends in "@" and this
   * key.
   */
  readonly clusterKey?: string;
  /** The id of the node that signed its certificate. */
  readonly node: string;
  /** The node's name, from its certificate. */
  readonly nodeName: string;
  readonly service: string;
  readonly instance: string;
  /** For confined code: its realm, APP or APP/STAGE. */
  readonly confinedTo?: string | undefined;
  /** For a port of the open network: the name that this side has asked for. */
  readonly askedFor?: string;
  /** The peer's network address, such as "192.0.2.7:41641". */
  readonly address: string;
}

/** An unauthenticated peer on the network. It may only ask to join the cluster, or call an open service. */
export interface AnonymousPeer {
  readonly kind: "anonymous";
  /** For a caller at a host's port: the open service that it has asked for. */
  readonly calls?: string;
  /** The peer's network address. */
  readonly address: string;
}

/** The identity of the other end of a link. */
export type Peer = LocalPeer | RemotePeer | AnonymousPeer;

/** Describes a peer for a log line or an error. */
export function describePeer(peer: Peer): string {
  if (peer.kind === "process") return `process ${peer.pid} of user ${peer.uid}`;
  if (peer.kind === "anonymous") return `a client without a certificate at ${peer.address}`;
  return `${peer.instance} of node ${peer.nodeName} (${peer.node.slice(0, 8)}) at ${peer.address}`;
}

/** The transport that a link currently uses. "relay" is TLS through the agent of the peer's node. */
export type LinkTransport = "memory" | "uds" | "shm" | "quic" | "tls" | "relay";

/** The progress of a link over TCP, for detecting a dead peer. */
export interface TcpState {
  /** Bytes ever received, whole frames or not. */
  readonly receivedBytes: number;
  /** A lower bound on how many of `committedBytes` have reached the peer's machine. */
  readonly deliveredBytes: number;
  /** Whether bytes wait because the peer has not read the earlier ones. */
  readonly isPeerFull: boolean;
  /** The link's local address, if bytes are waiting and this machine has lost that address. */
  readonly lostAddress: string | undefined;
  /** The kernel's figures: the unacknowledged bytes, the packets ever received, and the present round trip. */
  readonly backlog: { readonly bytes: number; readonly segmentsIn: number; readonly rttMs: number };
}

/** The callbacks of a link. One object serves a link for its whole life, so a frame allocates no closure. */
export interface LinkReceiver extends FrameSink {
  /** `queuedBytes` fell below the low-water mark after it had been above the high-water mark. */
  onWritable(): void;
  /**
   * Called exactly once, as the last callback, when the link has closed. `error` is undefined if either side closed it
   * gracefully.
   */
  onClose(error: CellError | undefined): void;
}

/**
 * A connection that carries frames both ways, in order. This is the interface between the protocol and whatever moves bytes:
 * memory, Unix sockets, shared memory, QUIC, TLS. `lib/rpc/testing/call_conformance.ts` is what each of them must pass.
 */
export interface Link {
  readonly peer: Peer;
  /** The current transport. A link can switch to a faster one. */
  readonly transport: LinkTransport;
  /**
   * For a relayed link: resolves with the reason when the relay is about to stop. Calls in flight have a moment to
   * finish, and no new call should start.
   */
  readonly stopping?: Promise<CellError>;
  /** The transport's smoothed round-trip time, if it measures one. */
  readonly rttMs?: number | undefined;
  /**
   * The round trip that the timeouts on this link follow (see `pathTimeoutMs`). A TLS handshake measures it, and an owner
   * that knows the path better may set it.
   */
  pathRttMs?: number | undefined;
  /**
   * Whether the windows of incoming streams grow while the path is fast. Set it on a link with a long round trip, and
   * only for a trusted peer: each stream may buffer 2 MiB.
   */
  hasGrowingWindows?: true;
  /**
   * Reads the TCP state; undefined if the kernel does not report it. Present only if the transport does not detect a
   * dead peer itself.
   */
  readonly readTcpState?: (() => TcpState | undefined) | undefined;
  /** Starts delivery. Called exactly once; nothing is read from the peer before. */
  start(receiver: LinkReceiver, payloadBytesMax: number): void;
  /** Where frames are encoded in place: `beginFrame`, payload, `endFrame`, then `commit`. */
  readonly writer: GrowableBuffer;
  /** Queues the complete frames in `writer` for sending. All frames of one event-loop tick are sent in one write. */
  commit(): void;
  /** Sends the committed frames now instead of at the end of the tick. */
  flush(): void;
  /** Hints that the last frame is a stream item, whose producer may compute for a long time before the tick ends. */
  afterItem?(): void;
  /** The total number of bytes committed so far. */
  readonly committedBytes: number;
  /** Bytes that the transport has not taken over yet; `committedBytes - queuedBytes` have left this process. */
  readonly queuedBytes: number;
  /** False from the moment that `queuedBytes` exceeds the high-water mark until `onWritable`. */
  readonly writable: boolean;
  /** True while a frame has begun to arrive and is not complete. */
  readonly midFrame: boolean;
  /**
   * Delivers the received frames synchronously, for callers that wait without running the event loop. Throws
   * FAILED_PRECONDITION if the transport needs the event loop.
   */
  receiveNow(): void;
  /** Stops reading, so that the peer's own queue fills up. */
  pause(): void;
  resume(): void;
  /** Keeps the process alive, as a new link does. */
  ref(): void;
  /** Lets the process end although the link is open. */
  unref(): void;
  /** Sends the committed frames, waiting a limited time for the peer to accept them, and then closes. */
  close(error?: CellError): void;
  /** Closes immediately and discards the queued bytes. */
  destroy(error?: CellError): void;
}
