import { CellError, isFar, pathTimeoutMs, SECOND } from "../../base/mod.ts";
import type { NodeRecord, StreamTarget } from "../gossip/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { shortId, type Trust } from "../../net/identity/mod.ts";
import { type Dial, type DialCandidate, isDialTimeout, type Link, staggeredDial, tlsFirst } from "../../net/mod.ts";
import { dialQuic } from "../../net/quic/mod.ts";
import { bytePipe, type CredentialsSource, dialTls, type LinkRegistry } from "../../net/tls/mod.ts";
import type { PeerApi } from "../peer_api/mod.ts";

/** How long `isReachable` tries. The node that has asked waits 5 s for the answer. */
const REACH_MS_MAX = 3 * SECOND;
/** How long a member of a large LAN may take for its TLS handshake, before QUIC is tried too. */
const HANDSHAKE_PATIENCE_MS = 3 * SECOND;

/** The dependencies of `dialAgent`. */
export interface AgentDialer {
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  /** The registry of open TLS links. */
  readonly registry: LinkRegistry;
  /** The address at which this node listens. */
  readonly ownHost: string;
  /** Receives each TLS handshake whose TCP connection was accepted. */
  onHandshake?(handshake: Promise<Link>): void;
  /** The round trip to the target, which the timeouts follow. @default near */
  rttMs?(): number | undefined;
  /** Receives the round trip of each TCP connect that succeeds. */
  onConnected?(host: string, rttMs: number): void;
  /** Called for each attempt that times out. */
  onSilence?(): void;
  /** Returns the other members that relay connections to `node`. */
  relaysOf(node: string): readonly NodeRecord[];
  agentOf(node: string): Pick<PeerApi, "pass">;
  isTlsFaster(node: string): boolean;
  /**
   * Whether `node` is one of many members in a private network. Connections to them are short, so the handshake is most
   * of their cost. That of TLS is the cheaper one, and a second one beside it only delays a busy agent further.
   */
  isOnLargeLan(node: string): boolean;
}

/**
 * Connects to a node's agent. Tries each of its hosts over the faster transport, and falls back to the other transport.
 * For a node behind NAT, tries its relays first. Throws UNAVAILABLE or UNAUTHENTICATED with the error of each attempt,
 * or CANCELLED if `signal` is aborted. A connection for large transfers (`isBulk`) tries TLS first.
 */
export function dialAgent(
  { node, hosts, nodePort, tlsPort }: StreamTarget,
  dialer: AgentDialer,
  signal: AbortSignal,
  isBulk = false,
): Promise<Link> {
  const { credentials, trust, registry, ownHost } = dialer;
  const expect = { service: NUCLEUS, ...(node === undefined ? {} : { node }) };
  const quic = hosts.map((host) => ({ transport: "quic" as const, host, port: nodePort }));
  const tls = hosts.map((host) => ({ transport: "tls" as const, host, port: tlsPort }));
  const relayed = (node === undefined ? [] : dialer.relaysOf(node)).map((relay): DialCandidate => (
    { transport: "relay", host: relay.addresses[0]!, port: relay.nodePort, through: relay.nodeId }
  ));
  const connect: Dial<DialCandidate, Link> = ({ transport, host, port, through }, signal, onAnswer) => {
    const options = { host, port, credentials, trust, expect, signal, rttMs: dialer.rttMs };
    if (transport === "quic") return dialQuic({ ...options, ownHost });
    if (through === undefined) {
      const onConnected = (rttMs: number | undefined): void => {
        if (rttMs !== undefined) dialer.onConnected?.(host, rttMs);
        onAnswer();
        dialer.onHandshake?.(handshake);
      };
      const handshake = dialTls({ ...options, registry, onConnected });
      return handshake;
    }
    const relay = dialer.agentOf(through);
    const pipe = bytePipe((bytes) => relay.pass(node!, NUCLEUS, bytes));
    return dialTls({ ...options, registry, pipe });
  };
  const dial: typeof connect = (...attempt) =>
    connect(...attempt).catch((error: unknown) => {
      if (isDialTimeout(error)) dialer.onSilence?.();
      throw error;
    });
  const target = node === undefined ? `an agent at ${hosts[0]}` : `the agent of node ${shortId(node)}`;
  if (node !== undefined && dialer.isOnLargeLan(node)) {
    return staggeredDial([...relayed, ...tls, ...quic], dial, { target, signal, answeredMs: HANDSHAKE_PATIENCE_MS });
  }
  const rttMs = dialer.rttMs?.();
  if (isFar(rttMs)) {
    // The runtime's QUIC gives up after fixed times, so it starts only when TLS has failed or had its time.
    const headStartMs = pathTimeoutMs(0, "answer", rttMs);
    const streams = [...relayed, ...tls];
    const first = streams.map((one, index) => index === streams.length - 1 ? { ...one, headStartMs } : one);
    return staggeredDial([...first, ...quic], dial, {
      target,
      signal,
      answeredMs: pathTimeoutMs(0, "handshake", rttMs),
    });
  }
  const direct = node !== undefined && dialer.isTlsFaster(node) ? tlsFirst([...quic, ...tls]) : [...quic, ...tls];
  return staggeredDial([...relayed, ...isBulk ? [...tls, ...quic] : direct], dial, { target, signal });
}

/**
 * Whether a new connection gets to the agent of a node without a relay. Throws UNAVAILABLE if the node accepts the
 * connection but is too busy for the handshake, since a relay would only add to its load.
 */
export async function isReachable(target: StreamTarget, dialer: AgentDialer): Promise<boolean> {
  const timeout = AbortSignal.timeout(pathTimeoutMs(REACH_MS_MAX, "handshake", dialer.rttMs?.()));
  const unfinished = new Set<Promise<Link>>();
  const onHandshake = (handshake: Promise<Link>): void => {
    unfinished.add(handshake);
    handshake.catch(() => timeout.aborted || unfinished.delete(handshake));
  };
  const direct = { ...dialer, relaysOf: () => [], isTlsFaster: () => true, onHandshake };
  try {
    (await dialAgent(target, direct, timeout)).close();
    return true;
  } catch (cause) {
    if (unfinished.size === 0) return false;
    throw new CellError("UNAVAILABLE", "connecting back to the caller: its handshake is too slow", { cause });
  }
}
