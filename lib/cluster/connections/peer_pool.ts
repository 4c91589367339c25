import { CellError, MS, pathTimeoutMs, SECOND } from "../../base/mod.ts";
import type { StreamTarget } from "../gossip/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { Link } from "../../net/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import { PEER_SCHEMA, type PeerApi, peerClient, type PeerMethod } from "../peer_api/mod.ts";
import { DialRace } from "./dial_race.ts";

/**
 * The maximum number of pooled connections to other agents. Beyond it, the least recently used idle connection is
 * closed.
 */
export const PEER_CONNECTIONS_MAX = 128;
/**
 * A connection that has been idle this long is not reused, because QUIC closes idle connections after a minute. The next
 * call to any agent closes it, which ends its keep-alives.
 */
export const UNUSED_MS_MAX = 45 * SECOND;
/** The ping timeout for a connection that is suspected to be dead. */
const DOUBT_MS = 2 * SECOND;
/** `redial` leaves a dial alone for this long, because it may be about to succeed. */
export const REDIAL_AFTER_MS = 500 * MS;

/** Connects to the agent of a node. Throws UNAVAILABLE, UNAUTHENTICATED, CANCELLED by `signal`. */
export type DialAgent = (target: StreamTarget, signal: AbortSignal) => Promise<Link>;

/** The second connections, which carry the calls of large transfers. */
export interface BulkConnections {
  readonly pool: PeerPool;
  isWanted(node: string): boolean;
}

/** A connection that exists, or is being made. */
interface Connection {
  readonly dials: DialRace;
  readonly client: Promise<RpcClient>;
  /** Redirects the calls that are waiting for the dial to `client`. */
  divert(client: RpcClient): void;
  /** Resolves to `client` or to the client passed to `divert`, whichever is ready first. */
  readonly first: Promise<RpcClient>;
  open: RpcClient | undefined;
  openLink?: Link;
  /** Identifies the node's address and agent run when the dial began; undefined if they were unknown. */
  whereabouts: string | undefined;
  /** The time from which `redial` may start a second dial; Infinity once it has. */
  redialFromMs: number;
  /** When the connection was last requested. */
  usedAtMs: number;
}

/** A pool of connections to other agents. Each is opened on demand and shared by all calls to that agent. */
export class PeerPool {
  /** The connections by node id, or by address if the id is unknown; least recently used first. */
  readonly #connections = new Map<string, Connection>();
  /** The connections that unreachable agents have opened to this agent, by node id. */
  readonly #reverseTunnels = new Map<string, { readonly link: Link; readonly client: RpcClient }>();
  /** Connections that get no further calls, each with its node. */
  readonly #retired = new Map<Connection, string>();
  readonly #ending = new AbortController();

  /**
   * `whereabouts` returns a string that changes whenever a node's address changes or its agent restarts. `onRoundTrip`
   * receives the round-trip times that calls measure on direct connections. The timeouts of calls follow `rttOf`.
   */
  constructor(
    private readonly dial: DialAgent,
    private readonly whereabouts: (node: string) => string | undefined = () => undefined,
    private readonly onRoundTrip: (node: string, rttMs: number) => void = () => {},
    private readonly bulk?: BulkConnections,
    private readonly rttOf: (target: StreamTarget) => number | undefined = () => undefined,
  ) {}

  get hasReverseTunnels(): boolean {
    return this.#reverseTunnels.size > 0;
  }

  /**
   * Returns a client for another agent. The first call opens the connection. `isBulk` marks a large transfer. Errors
   * call the node `name`.
   */
  of(target: StreamTarget, isBulk = false, name = keyOf(target)): PeerApi {
    const key = keyOf(target);
    const mayUseBulk = isBulk && !this.#reverseTunnels.has(key);
    if (mayUseBulk && this.bulk?.isWanted(key)) return this.bulk.pool.of(target, false, name);
    return peerClient(
      name,
      () => this.#clientOnPath(target),
      (method, tookMs) => this.#onAnswer(target, method, tookMs),
    );
  }

  /** Routes calls to a node's agent over `link` until the link closes. Closes the node's previous reverse tunnel. */
  takeReverseTunnel(node: string, link: Link, onDraining?: () => void): void {
    this.#reverseTunnels.get(node)?.link.destroy(moved(node));
    const client = clientOver(link, node, onDraining);
    this.#reverseTunnels.set(node, { link, client });
    // Divert a pending dial: dialing a node behind NAT takes seconds to fail, and writes may be waiting for that node's
    // copy.
    const dialing = this.#connections.get(node);
    if (dialing !== undefined && dialing.open === undefined) {
      dialing.divert(client);
      this.#dropAt(node);
    }
    void client.closed.then(() => {
      if (this.#reverseTunnels.get(node)?.link === link) this.#reverseTunnels.delete(node);
    });
  }

  /** Returns a client that calls `node` over its reverse tunnel, or undefined if it has no tunnel to this agent. */
  overReverseTunnel(node: string): PeerApi | undefined {
    const tunnel = this.#reverseTunnels.get(node);
    return tunnel && peerClient(shortId(node), () => Promise.resolve(tunnel.client));
  }

  /** Closes the connections to a node that is gone, and fails their calls in flight with `why`. */
  drop(node: string, why: CellError): void {
    this.bulk?.pool.drop(node, why);
    const connection = this.#connections.get(node);
    this.#connections.delete(node);
    void connection?.dials.winner.then((open) => open.destroy(why), () => {});
    this.#reverseTunnels.get(node)?.link.destroy(why);
    for (const [retired, to] of this.#retired) if (to === node) this.#dropRetired(retired, why);
  }

  /** Closes the connections to a node that has changed its address or restarted since they were opened. */
  dropMoved(node: string): void {
    this.bulk?.pool.dropMoved(node);
    const now = this.whereabouts(node);
    for (const [retired, to] of this.#retired) {
      if (to === node && retired.whereabouts !== now) this.#dropRetired(retired, moved(node));
    }
    const connection = this.#connections.get(node);
    if (connection === undefined) return;
    // A second dial began when the node answered, so it already leads to the node's present agent.
    const isRedialing = connection.open === undefined && connection.redialFromMs === Infinity;
    if (!isRedialing && connection.whereabouts !== undefined && connection.whereabouts !== now) {
      this.drop(node, moved(node));
    } else connection.whereabouts = now;
  }

  /** Pings the connections to a node, and closes the ones that do not answer. */
  doubt(node: string): void {
    this.bulk?.pool.doubt(node);
    const retired = this.#retired.entries().filter(([, to]) => to === node).map(([connection]) => connection);
    for (const connection of [this.#connections.get(node), ...retired]) connection?.open?.doubt(DOUBT_MS);
  }

  /** The next call to a node makes a new connection. Calls in flight finish on the old one. */
  renew(node: string): void {
    const connection = this.#connections.get(node);
    if (connection === undefined) return;
    this.#connections.delete(node);
    this.#retired.set(connection, node);
    connection.client.catch(() => this.#retired.delete(connection));
  }

  /**
   * Starts a second dial to a node that has just answered, if calls are waiting for an earlier one. They take whichever
   * connects first. A dial that began before the node's agent listened needs seconds to notice it.
   */
  redial(target: StreamTarget): void {
    const waiting = this.#connections.get(keyOf(target));
    if (waiting === undefined || waiting.open !== undefined || performance.now() < waiting.redialFromMs) return;
    waiting.redialFromMs = Infinity;
    waiting.dials.add(this.dial(target, this.#ending.signal));
  }

  /** Takes a connection that was made outside the pool. Closes it if the pool has one to that target. */
  offer(target: StreamTarget, link: Link): void {
    const key = keyOf(target);
    const connection = this.#connections.get(key);
    if (this.#ending.signal.aborted) link.destroy();
    else if (connection !== undefined) connection.dials.add(Promise.resolve(link));
    else this.#connections.set(key, this.#connect(key, target, Promise.resolve(link)));
  }

  #dropRetired(connection: Connection, why: CellError): void {
    this.#retired.delete(connection);
    void connection.dials.winner.then((open) => open.destroy(why), () => {});
  }

  #closeFinished(): void {
    for (const connection of this.#retired.keys()) {
      if (connection.open?.inFlight !== 0) continue;
      this.#retired.delete(connection);
      void connection.open.close();
    }
  }

  #dropAt(key: string): void {
    const connection = this.#connections.get(key);
    this.#connections.delete(key);
    void connection?.client.then((open) => open.close(), () => {});
  }

  /** Ends all connections, and gives up those that are being made. */
  async close(): Promise<void> {
    this.#ending.abort();
    const connections = [...this.#connections.values(), ...this.#retired.keys()];
    this.#retired.clear();
    this.#connections.clear();
    for (const { link } of this.#reverseTunnels.values()) link.destroy();
    await Promise.allSettled([
      this.bulk?.pool.close(),
      ...connections.map(async ({ client }) => (await client).close()),
    ]);
  }

  /** Returns the client for a target, after telling its link the latest round trip. */
  async #clientOnPath(target: StreamTarget): Promise<RpcClient> {
    const client = await this.#client(target);
    const key = keyOf(target);
    const link = this.#reverseTunnels.get(key)?.link ?? this.#connections.get(key)?.openLink;
    if (link !== undefined) link.pathRttMs = this.rttOf(target) ?? link.pathRttMs;
    return client;
  }

  #client(target: StreamTarget): Promise<RpcClient> {
    if (this.#ending.signal.aborted) {
      return Promise.reject(new CellError("UNAVAILABLE", "the network of this node is being turned off"));
    }
    const key = keyOf(target);
    const tunnel = this.#reverseTunnels.get(key);
    if (tunnel !== undefined) return Promise.resolve(tunnel.client);
    this.#closeFinished();
    this.#dropStale();
    const connection = this.#connections.get(key) ?? this.#connect(key, target, this.dial(target, this.#ending.signal));
    connection.usedAtMs = performance.now();
    this.#connections.delete(key);
    this.#connections.set(key, connection);
    if (this.#connections.size > PEER_CONNECTIONS_MAX) this.#evictIdle(connection);
    return connection.first;
  }

  /**
   * Reports a round-trip sample: the call's duration if the method answers instantly, otherwise QUIC's own estimate.
   */
  #onAnswer({ node }: StreamTarget, method: PeerMethod, tookMs: number): void {
    if (node === undefined || this.#reverseTunnels.has(node)) return;
    const link = this.#connections.get(node)?.openLink;
    if (link === undefined || link.transport === "relay") return;
    const rttMs = method.isInstant ? tookMs : link.rttMs;
    if (rttMs !== undefined && rttMs > 0) this.onRoundTrip(node, rttMs);
  }

  #dropStale(): void {
    for (const [key, { usedAtMs, open }] of this.#connections) {
      const unusedMs = performance.now() - usedAtMs;
      if (unusedMs <= UNUSED_MS_MAX) return;
      if (open?.inFlight === 0 && unusedMs > pathTimeoutMs(UNUSED_MS_MAX, "conversation", open.pathRttMs)) {
        this.#dropAt(key);
      }
    }
  }

  #connect(key: string, target: StreamTarget, dial: Promise<Link>): Connection {
    const dials = new DialRace((spare) => void clientOver(spare, key).close());
    dials.add(dial);
    const client: Promise<RpcClient> = dials.winner.then((made) => clientOver(connection.openLink = made, key));
    const whereabouts = target.node === undefined ? undefined : this.whereabouts(target.node);
    const { promise: first, resolve: divert, reject } = Promise.withResolvers<RpcClient>();
    const times = { redialFromMs: performance.now() + REDIAL_AFTER_MS, usedAtMs: performance.now() };
    const connection: Connection = { dials, client, first, divert, open: undefined, whereabouts, ...times };
    const forget = () => {
      if (this.#connections.get(key) === connection) this.#connections.delete(key);
    };
    client.then((open) => {
      connection.open = open;
      void open.closed.then(forget);
    }, forget);
    client.then(divert, reject);
    return connection;
  }

  /** Closes the least recently used idle connection. Busy connections stay open, even if the pool exceeds its limit. */
  #evictIdle(except: Connection): void {
    for (const [key, connection] of this.#connections) {
      if (connection === except || connection.open?.inFlight !== 0) continue;
      return this.#dropAt(key);
    }
  }
}

function clientOver(link: Link, key: string, onDraining: () => void = () => {}): RpcClient {
  return createClient(link, { schema: PEER_SCHEMA, service: `the agent of node ${key.slice(0, 8)}`, onDraining });
}

function moved(node: string): CellError {
  const message = `node ${shortId(node)} has changed its addresses, or its agent has restarted`;
  return new CellError("UNAVAILABLE", message, { retryable: true });
}

function keyOf({ node, hosts, nodePort }: StreamTarget): string {
  return node ?? `${hosts[0]}:${nodePort}`;
}
