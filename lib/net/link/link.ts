import type { CellError, GrowableBuffer } from "../../base/mod.ts";
import type { FrameSink } from "../wire/mod.ts";

/** A process of this machine, as the kernel vouches for it. */
export interface LocalPeer {
  readonly kind: "process";
  readonly uid: number;
  /** 0 for a process outside of this one's pid namespace. */
  readonly pid: number;
  /** Of the connection's socket while it is open, for more questions to the kernel. */
  readonly descriptor?: number | undefined;
}

/** An instance on any machine, as its certificate vouches for it. */
export interface RemotePeer {
  readonly kind: "instance";
  /** The id of the cluster whose authority it stands under. */
  readonly cluster: string;
  /** Only of a peer of another cluster: the key of its authority, "ed25519:...". Its `service` ends in "@" and this key. */
  readonly clusterKey?: string;
  /** The id of the node that signed its certificate. */
  readonly node: string;
  /** The name that the cluster's authority has certified to that node. */
  readonly nodeName: string;
  readonly service: string;
  readonly instance: string;
  /** Where its bytes come from, such as "192.0.2.7:41641". */
  readonly address: string;
}

/** Somebody on the network who has not proved who it is: a machine that is about to join, let in to do nothing else. */
export interface AnonymousPeer {
  readonly kind: "anonymous";
  /** Where its bytes come from. */
  readonly address: string;
}

/** Who is at the other end. */
export type Peer = LocalPeer | RemotePeer | AnonymousPeer;

/** A peer in a log line or an error. */
export function describePeer(peer: Peer): string {
  if (peer.kind === "process") return `process ${peer.pid} of user ${peer.uid}`;
  if (peer.kind === "anonymous") return `somebody without a certificate at ${peer.address}`;
  return `${peer.instance} of node ${peer.nodeName} (${peer.node.slice(0, 8)}) at ${peer.address}`;
}

/** What moves a link's bytes now; "relay": TLS through the agent of the other end's node. */
export type LinkTransport = "memory" | "uds" | "shm" | "quic" | "tls" | "relay";

/** How the bytes of a link over TCP are getting on. */
export interface TcpState {
  /** Bytes ever received, whole frames or not. */
  readonly receivedBytes: number;
  /** At least so many of `committedBytes` have reached the peer's machine. */
  readonly deliveredBytes: number;
  /** Whether bytes wait because the peer has not read the earlier ones. */
  readonly isPeerFull: boolean;
  /** The link's own address, if bytes wait and this machine no longer has it. */
  readonly lostAddress: string | undefined;
}

/** What a link tells its owner. One object serves a link for its whole life, so a frame costs no closure. */
export interface LinkReceiver extends FrameSink {
  /** `queuedBytes` fell below the low-water mark after it had been above the high-water mark. */
  onWritable(): void;
  /** The link is gone. Called once and last; undefined when one of both sides closed it in order. */
  onClose(error: CellError | undefined): void;
}

/**
 * A connection that carries frames both ways, in order. This is the interface between the protocol and whatever moves bytes:
 * memory, Unix sockets, shared memory, QUIC, TLS. `lib/rpc/testing/call_conformance.ts` is what each of them must pass.
 */
export interface Link {
  readonly peer: Peer;
  /** May become a faster one while the link lives. */
  readonly transport: LinkTransport;
  /**
   * Of a link that somebody else carries: resolves when the relay is about to stop, to why. What is in flight has a moment to
   * finish, and nothing should be begun.
   */
  readonly stopping?: Promise<CellError>;
  /** The transport's own smoothed round trip, where it keeps one. */
  readonly rttMs?: number | undefined;
  /** Only of a link whose transport does not notice a dead peer. Gives undefined where the kernel does not tell. */
  readonly readTcpState?: (() => TcpState | undefined) | undefined;
  /** Starts delivery. Called exactly once; nothing is read from the peer before. */
  start(receiver: LinkReceiver, payloadBytesMax: number): void;
  /** Where frames are encoded in place: `beginFrame`, payload, `endFrame`, then `commit`. */
  readonly writer: GrowableBuffer;
  /** Says that `writer` ends with a whole frame. All frames of one turn of the event loop leave in one write. */
  commit(): void;
  /** Sends what is committed now instead of at the end of the turn. */
  flush(): void;
  /** Says that the last frame is an item of a stream. Its source may compute for long before the turn ends. */
  afterItem?(): void;
  /** Bytes that were ever committed. */
  readonly committedBytes: number;
  /** Bytes that the transport has not taken over yet; `committedBytes - queuedBytes` have left this process. */
  readonly queuedBytes: number;
  /** False from the high-water mark of `queuedBytes` until `onWritable`. */
  readonly writable: boolean;
  /** True while a frame has begun to arrive and is not complete. */
  readonly midFrame: boolean;
  /**
   * Delivers now what has arrived, for callers that wait without giving the event loop a turn. Throws FAILED_PRECONDITION
   * where only the event loop can deliver.
   */
  receiveNow(): void;
  /** Stops reading, so that the peer's own queue fills up. */
  pause(): void;
  resume(): void;
  /** Keeps the process alive, as a new link does. */
  ref(): void;
  /** Lets the process end although the link is open. */
  unref(): void;
  /** Sends what is committed, as far as the peer takes it within a bound, then closes. */
  close(error?: CellError): void;
  /** Closes at once and forgets what is queued. */
  destroy(error?: CellError): void;
}
