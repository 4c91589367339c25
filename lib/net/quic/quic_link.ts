import { CellError, SECOND } from "../../base/mod.ts";
import { type NodeId, shortId, type VerifiedIdentity } from "../identity/mod.ts";
import { lost, type RemotePeer, StreamLink } from "../link/mod.ts";
import { splitAddress } from "./address.ts";
import { CloseCode, REASON_LENGTH_MAX } from "./close_codes.ts";
import { type ConnectionBasis, sendHeldPackets } from "./flush_held_packets.ts";
import type { QuicByteStream } from "./quic_stream.ts";
import type { QuicEndpoint } from "./runtime_bindings.ts";
import { SharedSocketUnblocker } from "./shared_socket_unblocker.ts";
import { unrefLinger } from "./unref_linger.ts";
import { whyUnroutable } from "./route_check.ts";

/** While this machine can send to none of its peers, it is found out so often whether that is still so. */
const ASK_AGAIN_MS = 1 * SECOND;

/** Every connection of this process that carries frames. */
const links = new Set<QuicLink>();

/** A link over the one stream of a QUIC connection. */
export class QuicLink extends StreamLink<RemotePeer> {
  private readonly sendWatch: SharedSocketUnblocker | undefined;

  constructor(
    private readonly bytes: QuicByteStream,
    peer: RemotePeer,
    /** Of a link that was dialed; one that was accepted lives as long as its peer wants. */
    private readonly unrefLingerMs: number | undefined,
    basis: ConnectionBasis,
  ) {
    super(bytes, peer, "quic");
    if (bytes.endpoint !== null) {
      this.sendWatch = SharedSocketUnblocker.of(bytes.endpoint, (endpoint) => freeOthers(endpoint, basis));
    }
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

  override flush(): void {
    // The packet may leave during the flush. If the watch began afterwards, it would poll until a further packet has left.
    this.sendWatch?.onSend();
    super.flush();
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

  /** Ends the connection at once because of who the peer is, and tells it. */
  expel(error: CellError): void {
    this.bytes.destroy(CloseCode.refused, error.message.slice(0, REASON_LENGTH_MAX));
    this.destroy(error);
  }
}

/** Lets go what the connections of a socket hold back, and ends those that are cut off. Returns whether the kernel refused a packet. */
async function freeOthers(endpoint: QuicEndpoint, basis: ConnectionBasis): Promise<boolean> {
  // A listener that was closed takes no connection, which is needed for that.
  const lost = await sendHeldPackets(endpoint, basis).catch(() => undefined);
  if (lost !== 0) void endCutOff();
  return lost !== undefined && lost > 0;
}

/** Whether it is being found out which connections are cut off. */
let isAsking = false;

/**
 * Ends the connections of this process to peers that this machine cannot send to any more: their callers need not wait until the idle
 * time is over. As long as that is all of them, they stay, and go on when the network is back in time.
 */
async function endCutOff(): Promise<void> {
  if (isAsking) return;
  isAsking = true;
  const reasons = new Map<string, string>();
  const hosts = new Map([...links].map(({ peer }) => {
    const { host, port } = splitAddress(peer.address);
    return [host, port];
  }));
  for (const [host, port] of hosts) {
    const reason = await whyUnroutable(host, port);
    if (reason !== undefined) reasons.set(host, reason);
  }
  isAsking = false;
  if (reasons.size === 0) return;
  if (reasons.size === hosts.size) return void setTimeout(() => void endCutOff(), ASK_AGAIN_MS).unref();
  for (const link of links) {
    const { host } = splitAddress(link.peer.address);
    const reason = reasons.get(host);
    if (reason !== undefined) link.destroy(lost(`this machine cannot send to ${host} any more (${reason})`));
  }
}

/**
 * Ends all QUIC connections of this process, accepted or dialed, whose peer fits, at once; both sides' owners get `error`
 * or its message. Returns how many those were.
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

/** An identity with the address that its packets come from. */
export function peerOf(identity: VerifiedIdentity, address: string): RemotePeer {
  return { kind: "instance", ...identity, address };
}
