import { formatAddress, MINUTE, SECOND } from "../../base/mod.ts";
import { type NodeId, REVOCATION_BYTES, shortId } from "../../net/identity/mod.ts";
import { Cooldown } from "./per_key_cooldown.ts";
import type { Clocks } from "./gossip_options.ts";
import type { GossipState } from "./gossip_state.ts";
import type { ReceivedHello } from "./bootstrap/hello_handler.ts";
import { decodeHello } from "./bootstrap/hello_payload.ts";
import { type DatagramHeader, DatagramKind, type RefusedDatagram } from "./encryption/mod.ts";
import { parseAddress, type SocketAddress } from "./transport/socket_address.ts";
import type { StreamTarget } from "./push_pull/stream_target.ts";

/** The minimum interval between key fetches from a node that uses an unknown key. The source address may be forged. */
const FETCH_KEYS_MS = 10 * SECOND;
const FETCHES_KEPT_MAX = 1024;
/** The minimum interval between notices to a revoked node. */
const TELL_REVOKED_MS = 1 * SECOND;
const TOLD_KEPT_MAX = 64;
/** The minimum interval between hellos to a node that is ignored for clock skew. The hello lets it detect the skew. */
const TELL_SKEWED_MS = 30 * SECOND;
const TOLD_SKEWED_KEPT_MAX = 256;
/** How often an unknown member that sends packets gets a hello. */
const INTRODUCE_MS = 1 * SECOND;
const INTRODUCED_KEPT_MAX = 256;
/**
 * The minimum interval between accepting a member's notices that this node's NAT mapping changed. Each causes a
 * reconnect.
 */
const REMAPPED_MS = 3 * SECOND;
const REMAPPED_KEPT_MAX = 256;

/** The callbacks through which `DatagramDispatcher` acts on decrypted datagrams. */
export interface DispatcherDependencies {
  onHello(heard: ReceivedHello): void;
  exchange(target: StreamTarget): void;
  /** Sends a signed revocation to the node that it is about. */
  tellRevoked(revocation: Uint8Array, to: string): void;
  /** Tells a member that its datagrams now arrive from a different address, because its NAT mapping has changed. */
  tellRemapped(to: string): void;
  /** Called when a member reports that this node's datagrams now come from a different address. */
  onRemapped(sender: NodeId): void;
  /** Sends a hello that asks for no answer. */
  introduce(to: SocketAddress): void;
}

/** Decrypts each incoming datagram and passes its payload to the matching handler. */
export class DatagramDispatcher {
  readonly #fetches = new Cooldown(FETCH_KEYS_MS, FETCHES_KEPT_MAX);
  readonly #told = new Cooldown(TELL_REVOKED_MS, TOLD_KEPT_MAX);
  readonly #toldSkewed = new Cooldown(TELL_SKEWED_MS, TOLD_SKEWED_KEPT_MAX);
  readonly #introduced = new Cooldown(INTRODUCE_MS, INTRODUCED_KEPT_MAX);
  readonly #remapped = new Cooldown(REMAPPED_MS, REMAPPED_KEPT_MAX);

  constructor(
    private readonly state: GossipState,
    private readonly clocks: Clocks,
    private readonly deps: DispatcherDependencies,
  ) {}

  /** Handles a unicast datagram. */
  onDatagram(datagram: Uint8Array, from: string): void {
    const opened = this.state.seal.open(datagram, this.clocks.wallMs());
    if ("refused" in opened) return this.#onRefused(opened, from);
    const { header: { sender, kind }, payload } = opened;
    this.state.skews.heard(sender);
    if (this.state.isRevoked(sender)) return this.#onRevoked(sender, from);
    const steadyMs = this.clocks.steadyMs();
    const isRemapped = this.state.routes.heard(sender, from, steadyMs);
    if (isRemapped && kind !== DatagramKind.REMAPPED) this.deps.tellRemapped(from);
    switch (kind) {
      case DatagramKind.REMAPPED:
        return this.#remapped.pass(sender, steadyMs) ? this.deps.onRemapped(sender) : undefined;
      case DatagramKind.HELLO:
        return this.#onHello(sender, payload, from, false);
      case DatagramKind.REVOCATION:
        return this.state.takeRevocations(payload.slice(0, REVOCATION_BYTES));
      case DatagramKind.MEMBERSHIP:
        this.state.receive(sender, from, payload);
        return this.#introduceIfUnknown(sender, from);
    }
  }

  /** Handles a multicast datagram. Returns false if it is not meant for this cluster's members. */
  onMulticast(datagram: Uint8Array, from: string): boolean {
    const opened = this.state.seal.open(datagram, this.clocks.wallMs());
    if ("refused" in opened) {
      const { refused, header } = opened;
      if (refused === "clock_skew" && header !== undefined) this.#onSkewed(header, from);
      return refused !== "unknown_key" && refused !== "length";
    }
    const { header: { sender, kind }, payload } = opened;
    this.state.skews.heard(sender);
    if (kind === DatagramKind.HELLO && !this.state.isRevoked(sender)) this.#onHello(sender, payload, from, true);
    return true;
  }

  /**
   * Sends a hello to a sender that is not a known member. It may know this node from before a restart; the hello makes
   * it reconnect.
   */
  #introduceIfUnknown(sender: NodeId, from: string): void {
    if (this.state.membership.member(sender) !== undefined) return;
    const source = parseAddress(from);
    if (source !== undefined && this.#introduced.pass(sender, this.clocks.steadyMs())) this.deps.introduce(source);
  }

  /**
   * Sends a revoked node its revocation. It still sends datagrams, so it does not know yet. The sender may also be a
   * thief with the node's key.
   */
  #onRevoked(sender: NodeId, from: string): void {
    const revocation = this.state.revocationOf(sender);
    if (revocation === undefined || !this.#told.pass(sender, this.clocks.steadyMs())) return;
    this.deps.tellRevoked(revocation, from);
  }

  #onHello(sender: NodeId, payload: Uint8Array, from: string, isMulticast: boolean): void {
    const hello = decodeHello(payload);
    const source = parseAddress(from);
    const record = hello === undefined
      ? undefined
      : this.state.verifier.read(sender, hello.record, this.clocks.wallMs());
    if (hello === undefined || source === undefined || record === undefined) return;
    // Record the route now, since the sender may become a member soon.
    const { addresses, gossipPort } = record;
    const { routes } = this.state;
    const steadyMs = this.clocks.steadyMs();
    routes.set(sender, addresses, gossipPort);
    // A multicast hello comes from a send-only socket, so use the gossip port from the record.
    if (isMulticast) routes.heardNearby(sender, formatAddress(source.host, gossipPort), steadyMs);
    else routes.heard(sender, from, steadyMs);
    this.deps.onHello({ record, from: source, wantsAnswer: hello.wantsAnswer, isMulticast });
  }

  #onRefused({ refused, header }: RefusedDatagram, from: string): void {
    if (refused === "unknown_key") return this.#fetchKeys(from);
    if (header === undefined) return;
    const steadyMs = this.clocks.steadyMs();
    const { sender } = header;
    if (refused === "clock_skew") {
      this.#onSkewed(header, from);
      this.#tellSkewed(header, from);
    } else if (refused === "flood") {
      const name = shortId(sender);
      const line = `node ${name} at ${from} exceeds the rate limit for datagrams; some are dropped`;
      this.state.limitedLog.say(`flood ${name}`, steadyMs, () => line);
    }
  }

  #onSkewed(header: DatagramHeader, from: string): void {
    const { sender, clockMs } = header;
    const wallMs = this.clocks.wallMs();
    const steadyMs = this.clocks.steadyMs();
    // Do not warn about the clock of a removed member.
    if (this.state.isRevoked(sender)) return;
    this.state.skews.note(sender, from, clockMs, steadyMs);
    this.state.limitedLog.say("clock skew", steadyMs, () => skewLine(shortId(sender), from, header, wallMs));
  }

  /**
   * Answers the hello of a node that is ignored for clock skew, so that it can detect the skew. Rate-limited, because
   * that node answers in turn.
   */
  #tellSkewed({ sender, kind }: DatagramHeader, from: string): void {
    const source = parseAddress(from);
    if (kind !== DatagramKind.HELLO || source === undefined || this.state.isRevoked(sender)) return;
    if (this.#toldSkewed.pass(sender, this.clocks.steadyMs())) this.deps.introduce(source);
  }

  /**
   * Fetches keys from a member that encrypts with an unknown key. Rate-limited, because the source address may be
   * forged.
   */
  #fetchKeys(from: string): void {
    const id = this.state.routes.memberAt(from);
    const target = id === undefined ? undefined : this.state.target(id);
    if (target !== undefined && this.#fetches.pass(from, this.clocks.steadyMs())) this.deps.exchange(target);
  }
}

function skewLine(name: string, from: string, { clockMs }: DatagramHeader, wallMs: number): string {
  const minutes = Math.round(Math.abs(clockMs - wallMs) / MINUTE);
  const direction = clockMs > wallMs ? "ahead of" : "behind";
  return `clock skew: the clock of node ${name} at ${from} is ${minutes} min ${direction} this one's, and 10 min are tolerated; ` +
    "its gossip is ignored. Set the clocks of both machines, for example with timedatectl set-ntp true.";
}
