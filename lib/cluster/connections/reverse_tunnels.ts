import { tunnelLink } from "../../service/agent_api/mod.ts";
import { type CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import type { Link, RemotePeer } from "../../net/mod.ts";
import { CARRIERS, rankCarriers } from "./relay_ranking.ts";
import type { PeerApi } from "../peer_api/mod.ts";

/** How often tethers are probed, which keeps a router's mapping alive, and lost ones are made again. */
const LOOK_MS = 15 * SECOND;
/** Changes of members come in bursts: one look serves all of them. */
const SETTLE_MS = 100 * MS;
/** The pause before a tether that has ended is made again. */
const RETRY_MS = 1 * SECOND;
/** A tether stays until its carrier has fallen behind so many others: connections may still go through it. */
const TETHERS_KEPT_MAX = 2 * CARRIERS;

/** What tethers are made from. */
export interface TethersOptions {
  readonly self: string;
  /** This node first. */
  members(): readonly Pick<ClusterMember, "state" | "record">[];
  agentOf(node: string): Pick<PeerApi, "isBehindRouter" | "tether" | "probe">;
  peerOf(node: string): RemotePeer;
  /** Answers a carrier's calls over `link`. */
  accept(link: Link): void;
  /** Ends the connection to a carrier that does not answer. */
  drop(node: string, why: CellError): void;
  /** Called when this node finds itself behind a router, or no longer. */
  onBehindRouter(isBehindRouter: boolean): void;
  log(line: string): void;
}

/** What this node has with one carrier. */
interface Tie {
  /** The addresses and the start of both agents. The carrier is asked again when they change. */
  readonly setting: string;
  /** The carrier's answer; undefined before there is one. */
  isNeeded?: boolean;
  isAsking?: boolean;
  hasMissedProbe?: boolean;
  link?: Link | undefined;
}

/** Finds out whether this node is behind a router. If it is, keeps connections open over which its carriers reach it. */
export class Tethers implements Disposable {
  /** By the carrier's id. */
  readonly #ties = new Map<string, Tie>();
  readonly #interval = setInterval(() => this.#lookAndProbe(), LOOK_MS).unref();
  #soon: ReturnType<typeof setTimeout> | undefined;
  #isBehindRouter = false;
  #isEnded = false;

  constructor(private readonly options: TethersOptions) {
    this.lookSoon();
  }

  /** Members have changed. */
  lookSoon(afterMs: number = SETTLE_MS): void {
    if (!this.#isEnded) this.#soon ??= setTimeout(() => this.#look(), afterMs).unref();
  }

  [Symbol.dispose](): void {
    this.#isEnded = true;
    clearInterval(this.#interval);
    clearTimeout(this.#soon);
    for (const node of this.#ties.keys()) this.#untie(node);
  }

  #look(): void {
    clearTimeout(this.#soon);
    this.#soon = undefined;
    const members = this.options.members();
    const own = members[0]!.record;
    const ranked = rankCarriers(members, this.options.self).slice(0, TETHERS_KEPT_MAX);
    const settings = new Map(ranked.map((carrier) => [carrier.nodeId, settingOf(own, carrier)]));
    for (const [node, { setting }] of this.#ties) {
      if (settings.get(node) !== setting) this.#untie(node);
    }
    for (const { nodeId } of ranked.slice(0, CARRIERS)) {
      const tie = this.#ties.get(nodeId) ?? { setting: settings.get(nodeId)! };
      this.#ties.set(nodeId, tie);
      if (tie.isNeeded !== false && tie.link === undefined && !tie.isAsking) void this.#ask(nodeId, tie);
    }
  }

  #lookAndProbe(): void {
    this.#look();
    for (const [node, tie] of this.#ties) {
      if (tie.link !== undefined) void this.#probe(node, tie);
    }
  }

  /** A router that has restarted, or has a new address, ends its connections without a word. */
  async #probe(node: string, tie: Tie): Promise<void> {
    try {
      await this.options.agentOf(node).probe();
      tie.hasMissedProbe = false;
    } catch (error) {
      // One late answer may only mean a full line.
      if (tie.hasMissedProbe) this.options.drop(node, toCellError(error));
      tie.hasMissedProbe = !tie.hasMissedProbe;
    }
  }

  async #ask(node: string, tie: Tie): Promise<void> {
    tie.isAsking = true;
    try {
      tie.isNeeded = await this.options.agentOf(node).isBehindRouter();
      if (this.#ties.get(node) !== tie) return;
      if (tie.isNeeded) this.#tether(node, tie);
      this.#announce();
    } catch {
      // The carrier is away, or of a version without tethers. The next look asks again.
    } finally {
      tie.isAsking = false;
    }
  }

  #tether(node: string, tie: Tie): void {
    const agent = this.options.agentOf(node);
    const { link, ended } = tunnelLink((bytes) => agent.tether(bytes), this.options.peerOf(node));
    tie.link = link;
    this.options.accept(link);
    void ended.then(() => {
      tie.link = undefined;
      this.lookSoon(RETRY_MS);
    });
  }

  #untie(node: string): void {
    this.#ties.get(node)?.link?.destroy();
    this.#ties.delete(node);
  }

  #announce(): void {
    const isBehindRouter = [...this.#ties.values()].some(({ isNeeded }) => isNeeded);
    if (isBehindRouter === this.#isBehindRouter) return;
    this.#isBehindRouter = isBehindRouter;
    this.options.onBehindRouter(isBehindRouter);
    this.options.log(
      isBehindRouter
        ? "this node is behind a router: other members carry connections to it"
        : "this node is no longer behind a router",
    );
  }
}

function settingOf(...records: readonly NodeRecord[]): string {
  return JSON.stringify(records.map(({ addresses, nodePort, startedAtMs }) => [addresses, nodePort, startedAtMs]));
}
