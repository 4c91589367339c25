import { type Link, type RemotePeer, tunnelLink } from "../../net/mod.ts";
import { answerWithin, backoffMs, isPrivateAddress, MINUTE, MS, SECOND } from "../../base/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import { BypassOpener, type DialBypass, type Tunnel } from "./bypass/mod.ts";
import { rankRelays, RELAYS_PER_NODE } from "./relay_ranking.ts";
import type { PeerApi } from "../peer_api/mod.ts";

/** How often this node asks unresponsive relays again whether it is behind NAT. */
const CHECK_MS = 15 * SECOND;
/** How often a relay tries to reach this node, whose firewall may be turned on or off at any time. */
const PROBE_MS = 5 * MINUTE;
/**
 * The interval between gossip pings to a relay. They let the relay detect and report a restart of this node's router.
 */
const PING_MS = 4 * SECOND;
/** The delay before the relays are re-evaluated, so that one check covers a burst of membership changes. */
const SETTLE_MS = 100 * MS;
/** The pause before a reverse tunnel that has ended is made again. */
const RETRY_MS = 1 * SECOND;
/** The interval between hellos to a relay whose tunnel has ended, and their maximum number. */
const HELLO_MS = 250 * MS;
const HELLOS_MAX = 40;
/**
 * The maximum number of quick retries to an unresponsive relay, which may be starting. After that, each periodic check
 * tries once.
 */
const QUICK_RETRIES_MAX = 13;
/**
 * How long a restarted relay may take to confirm its earlier finding. Visitors wait for the tunnel, and the check of
 * an IPv6 firewall takes seconds.
 */
const CONFIRM_MS_MAX = 50 * MS;
/**
 * A reverse tunnel stays open until this many members outrank its relay, because connections may still use the tunnel.
 */
const TUNNELS_KEPT_MAX = 2 * RELAYS_PER_NODE;

/** The dependencies of `ReverseTunnels`. */
export interface ReverseTunnelsOptions {
  readonly self: string;
  /** Returns all members, this node first. */
  members(): readonly Pick<ClusterMember, "state" | "record">[];
  agentOf(node: string): Pick<PeerApi, "isBehindRouter" | "reachBack" | "tether">;
  /** See `DialBypass`. */
  dialBypass(node: string): ReturnType<DialBypass>;
  peerOf(node: string): RemotePeer;
  /** Answers a relay's calls over `link`. */
  accept(link: Link): void;
  /** Sends a datagram of gossip to a relay. */
  ping(node: string): void;
  /** Sends a hello of gossip to a relay. */
  greet(node: string): void;
  /** Called when this node finds itself behind a router, or no longer. */
  onBehindRouter(isBehindRouter: boolean): void;
  log(line: string): void;
}

/** The state of this node's reverse tunnel to one relay. */
interface RelayState {
  /**
   * The addresses and start times of this node's agent and the relay's agent. When they change, this node asks the
   * relay again whether it is behind NAT.
   */
  readonly setting: string;
  /** Whether the relay needs a tunnel to reach this node; undefined until it has answered. */
  isNeeded?: boolean;
  isAsking?: boolean;
  /** The number of consecutive queries that the relay has not answered. */
  failures: number;
  /** When the relay is next asked to connect to this node. */
  probeAtMs: number;
  /** The number of consecutive probes that have not reached this node, or have had no result. */
  misses: number;
  /** Whether the last probe with a result has reached this node. */
  wasReached?: boolean;
  link?: Link | undefined;
  tunnel?: Tunnel;
  /** The timer that says hello after the tunnel has ended. */
  hellos?: Timer;
}

/** Finds out whether a router or a firewall hides this node. If so, keeps tunnels open to its relays. */
export class ReverseTunnels implements Disposable {
  /** The state of each relay, by node id. */
  readonly #relays = new Map<string, RelayState>();
  /**
   * The members that cannot reach this node at its current addresses. Their finding holds while they are offline, even
   * if machines on this node's LAN can reach it directly. No probe revises "private": one member may have a way into a
   * private network that the others lack.
   */
  readonly #witnesses = new Map<string, "private" | "unreached">();
  #ownAddresses = "";
  readonly #interval = setInterval(() => this.#check(), CHECK_MS).unref();
  #soon: ReturnType<typeof setTimeout> | undefined;
  #soonAtMs = Infinity;
  #isBehindRouter = false;
  #isEnded = false;

  constructor(private readonly options: ReverseTunnelsOptions) {
    this.checkSoon();
  }

  get isBehindRouter(): boolean {
    return this.#isBehindRouter;
  }

  /** The ids of the members to which a tunnel is open. */
  get carriers(): string[] {
    return [...this.#relays].filter(([, { link }]) => link !== undefined).map(([node]) => node);
  }

  /** Schedules a check of the relays. Call it when the membership changes. */
  checkSoon(afterMs: number = SETTLE_MS): void {
    const atMs = performance.now() + afterMs;
    if (this.#isEnded || atMs >= this.#soonAtMs) return;
    clearTimeout(this.#soon);
    this.#soon = setTimeout(() => this.#check(), afterMs).unref();
    this.#soonAtMs = atMs;
  }

  [Symbol.dispose](): void {
    this.#isEnded = true;
    clearInterval(this.#interval);
    clearTimeout(this.#soon);
    for (const node of this.#relays.keys()) this.#closeTunnel(node);
  }

  #check(): void {
    clearTimeout(this.#soon);
    this.#soonAtMs = Infinity;
    const members = this.options.members();
    const own = members[0]!.record;
    this.#forgetOldWitnesses(own, members);
    const ranked = rankRelays(members, this.options.self).slice(0, TUNNELS_KEPT_MAX);
    const settings = new Map(ranked.map((relay) => [relay.nodeId, settingOf(own, relay)]));
    for (const [node, { setting }] of this.#relays) {
      if (settings.get(node) !== setting) this.#closeTunnel(node);
    }
    for (const { nodeId } of ranked.slice(0, RELAYS_PER_NODE)) {
      const state = this.#relays.get(nodeId) ??
        { setting: settings.get(nodeId)!, failures: 0, probeAtMs: 0, misses: 0 };
      this.#relays.set(nodeId, state);
      if (state.isNeeded !== false && state.link === undefined && !state.isAsking) void this.#ask(nodeId, state, own);
    }
    for (const [node, state] of this.#relays) void this.#probeIfDue(node, state, own);
  }

  #forgetOldWitnesses(own: NodeRecord, members: readonly Pick<ClusterMember, "record">[]): void {
    if (own.addresses.join() !== this.#ownAddresses) this.#witnesses.clear();
    this.#ownAddresses = own.addresses.join();
    for (const [node, finding] of this.#witnesses) {
      const witness = members.find(({ record }) => record.nodeId === node)?.record;
      if (witness === undefined) this.#witnesses.delete(node);
      else if (witness.isBehindRouter && finding === "unreached") {
        // The witness is no relay any more, so it would never revise its finding.
        this.#witnesses.delete(node);
        this.#announce();
      }
    }
  }

  async #ask(node: string, state: RelayState, own: NodeRecord): Promise<void> {
    state.isAsking = true;
    try {
      // If the relay has seen this node behind NAT before, keep that result. A relay that has just started may not know
      // this node yet.
      const asked = this.options.agentOf(node).isBehindRouter();
      const hasRestarted = state.isNeeded === undefined && this.#witnesses.has(node);
      const isTranslated = await (hasRestarted ? answerWithin(asked, CONFIRM_MS_MAX) : asked);
      state.isNeeded = isTranslated || this.#witnesses.has(node);
      state.failures = 0;
      if (this.#relays.get(node) !== state) return;
      if (isTranslated) this.#witnesses.set(node, isPrivateAddress(own.addresses[0]!) ? "private" : "unreached");
      if (state.isNeeded) this.#openTunnel(node, state);
      this.#announce();
      void this.#probeIfDue(node, state, own);
    } catch {
      if (++state.failures <= QUICK_RETRIES_MAX) this.checkSoon(backoffMs(state.failures, SETTLE_MS, RETRY_MS));
    } finally {
      state.isAsking = false;
    }
  }

  /** Asks a relay to connect to this node. A tunnel that proves needless stays open, since connections may use it. */
  async #probeIfDue(node: string, state: RelayState, { addresses, nodePort }: NodeRecord): Promise<void> {
    const isUndecided = (): boolean => this.#relays.get(node) === state && this.#witnesses.get(node) !== "private";
    if (state.isNeeded === undefined || performance.now() < state.probeAtMs || !isUndecided()) return;
    state.probeAtMs = Infinity;
    try {
      const probe = (): Promise<boolean> => this.options.agentOf(node).reachBack([...addresses], nodePort);
      // One miss does not undo a success, because this node would stop being a relay for others.
      const isReached = await probe() || (state.wasReached === true && await probe());
      state.wasReached = isReached;
      if (!isUndecided()) return;
      state.isNeeded = !isReached;
      state.misses = isReached ? 0 : state.misses + 1;
      // Repeat a miss soon, because a short outage may have caused it.
      state.probeAtMs = performance.now() + (isReached ? PROBE_MS : backoffMs(state.misses, CHECK_MS, PROBE_MS));
      if (isReached) this.#witnesses.delete(node);
      else {
        this.#witnesses.set(node, "unreached");
        this.#openTunnel(node, state);
      }
      this.#announce();
    } catch {
      const pauseMs = backoffMs(++state.misses, RETRY_MS, PROBE_MS);
      state.probeAtMs = performance.now() + pauseMs;
      this.checkSoon(pauseMs + SETTLE_MS);
    }
  }

  #openTunnel(node: string, state: RelayState): void {
    if (state.link !== undefined) return;
    const agent = this.options.agentOf(node);
    const { tunnel } = new BypassOpener(() => this.options.dialBypass(node), this.options.log);
    const { link, ended } = tunnelLink((bytes) => tunnel.run(agent.tether, bytes), this.options.peerOf(node));
    state.link = link;
    state.tunnel = tunnel;
    this.options.accept(link);
    // Send a gossip hello. After a power cut, the relay may not know this node.
    this.options.greet(node);
    const pings = setInterval(() => this.options.ping(node), PING_MS).unref();
    void ended.then(() => {
      clearInterval(pings);
      state.link = undefined;
      this.#greetUntilBack(node, state);
      this.checkSoon(RETRY_MS);
    });
  }

  /**
   * A relay whose agent has restarted cannot reach this node. This node learns of the restart from the relay's answer to
   * a hello. The leases of the relay's services last only seconds without the tunnel.
   */
  #greetUntilBack(node: string, state: RelayState): void {
    let hellos = 0;
    clearInterval(state.hellos);
    state.hellos = setInterval(() => {
      const isWaiting = this.#relays.get(node) === state && state.link === undefined;
      if (isWaiting && hellos++ < HELLOS_MAX) this.options.greet(node);
      else clearInterval(state.hellos);
    }, HELLO_MS).unref();
  }

  #closeTunnel(node: string): void {
    this.#relays.get(node)?.link?.destroy();
    // A tunnel whose own call is stuck does not notice the end of its link.
    this.#relays.get(node)?.tunnel?.close();
    this.#relays.delete(node);
  }

  #announce(): void {
    const isBehindRouter = this.#witnesses.size > 0;
    if (isBehindRouter === this.#isBehindRouter) return;
    this.#isBehindRouter = isBehindRouter;
    this.options.onBehindRouter(isBehindRouter);
    this.options.log(
      isBehindRouter
        ? "this node is behind a router or a firewall: other members relay connections to it"
        : "this node is no longer behind a router",
    );
  }
}

function settingOf(...records: readonly NodeRecord[]): string {
  return JSON.stringify(records.map(({ addresses, nodePort, startedAtMs }) => [addresses, nodePort, startedAtMs]));
}
