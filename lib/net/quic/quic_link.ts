import { CellError } from "../../base/mod.ts";
import { type NodeId, shortId, type VerifiedIdentity } from "../identity/mod.ts";
import { type RemotePeer, StreamLink } from "../link/mod.ts";
import { CloseCode, REASON_LENGTH_MAX } from "./close_codes.ts";
import type { QuicByteStream } from "./quic_stream.ts";
import { unrefLinger } from "./unref_linger.ts";

/** Every connection of this process that carries frames. */
const links = new Set<QuicLink>();

/** A link over the one stream of a QUIC connection. */
export class QuicLink extends StreamLink<RemotePeer> {
  constructor(
    private readonly bytes: QuicByteStream,
    peer: RemotePeer,
    /** How long a dialed link stays open after `unref`. Undefined for an accepted link, which the peer closes. */
    private readonly unrefLingerMs: number | undefined,
  ) {
    super(bytes, peer, "quic");
    links.add(this);
    bytes.handOver({
      onData: (chunk) => this.onData(chunk),
      onDrain: () => this.onDrain(),
      onClosed: (error) => error === undefined ? this.onClosed() : this.destroy(error),
    });
  }

  get rttMs(): number | undefined {
    return this.bytes.rttMs;
  }

  override ref(): void {
    unrefLinger.hold(this);
  }

  override unref(): void {
    if (this.unrefLingerMs !== undefined) unrefLinger.release(this, this.unrefLingerMs);
  }

  override onClosed(error?: Error): void {
    links.delete(this);
    unrefLinger.forget(this);
    super.onClosed(error);
  }

  /** Closes the connection immediately because the peer is not trusted, and sends it the reason. */
  expel(error: CellError): void {
    this.bytes.destroy(CloseCode.refused, error.message.slice(0, REASON_LENGTH_MAX));
    this.destroy(error);
  }
}

/**
 * Immediately closes all of this process's QUIC connections whose peer matches `fits`, and returns their number. The
 * local owner gets `error`, and the peer gets its message.
 */
export function closeQuicLinks(fits: (peer: RemotePeer) => boolean, error: CellError): number {
  const expelled = [...links].filter(({ peer }) => fits(peer));
  for (const link of expelled) link.expel(error);
  return expelled.length;
}

/** Ends all QUIC connections of this process to instances of a node that was revoked. Returns how many those were. */
export function closeQuicLinksOf(node: NodeId): number {
  const error = new CellError(
    "UNAUTHENTICATED",
    `node ${shortId(node)} was revoked: connections to its instances are refused`,
  );
  return closeQuicLinks((peer) => peer.node === node, error);
}

/** Combines a verified identity and its network address into a `RemotePeer`. */
export function peerOf(identity: VerifiedIdentity, address: string): RemotePeer {
  return { kind: "instance", ...identity, address };
}
