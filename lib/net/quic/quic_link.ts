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

/** The interval between route checks while this machine can send to none of its peers. */
const ASK_AGAIN_MS = 1 * SECOND;

/** Every connection of this process that carries frames. */
const links = new Set<QuicLink>();

/** A link over the one stream of a QUIC connection. */
export class QuicLink extends StreamLink<RemotePeer> {
  private readonly sendWatch: SharedSocketUnblocker | undefined;

  constructor(
    private readonly bytes: QuicByteStream,
    peer: RemotePeer,
    /** How long a dialed link stays open after `unref`. Undefined for an accepted link, which the peer closes. */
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
    // Notify the stall detector before the flush, which may already send the packet. Otherwise it would keep polling
    // until a further packet is sent. An empty flush, as after each read, sends no packet and would look like a stall.
    if (this.queuedBytes > 0) this.sendWatch?.onSend();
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

  /** Closes the connection immediately because the peer is not trusted, and sends it the reason. */
  expel(error: CellError): void {
    this.bytes.destroy(CloseCode.refused, error.message.slice(0, REASON_LENGTH_MAX));
    this.destroy(error);
  }
}

/** Unblocks a socket's connections, and closes those without a route. Returns whether the kernel refused a packet. */
async function freeOthers(endpoint: QuicEndpoint, basis: ConnectionBasis): Promise<boolean> {
  // This fails on a closed listener, because `sendHeldPackets` has to create a dummy connection on the socket.
  const lost = await sendHeldPackets(endpoint, basis).catch(() => undefined);
  if (lost !== 0) void endCutOff();
  return lost !== undefined && lost > 0;
}

/** Whether `endCutOff` is running. */
let isAsking = false;

/**
 * Closes the connections to peers to which this machine has lost its route, so that their callers need not wait for the
 * idle timeout. If all peers are unreachable, the connections stay, in case the network returns in time.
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
