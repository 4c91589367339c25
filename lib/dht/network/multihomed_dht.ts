import { CellError, errorCode } from "../../base/mod.ts";
import {
  type Address,
  announcePeer,
  type DhtOptions,
  familyOf,
  findItem,
  findPeers,
  type Id,
  isNewer,
  type Item,
  type ItemRequest,
  type ItemResult,
  type LookupResult,
  type PeersResult,
  type PublishedEntry,
  putItem,
  type WriteResult,
} from "../core/mod.ts";
import { DHT_PORT, type DhtSettings } from "./dht_settings.ts";
import { DhtSocket } from "./dht_socket.ts";

/** The error codes for binding "::" on a machine without IPv6. */
const NO_IPV6: ReadonlySet<string | undefined> = new Set(["EAFNOSUPPORT", "EADDRNOTAVAIL"]);

type SocketSettings =
  & Pick<DhtSettings, "hosts" | "port" | "isReadOnly" | "limited">
  & Partial<Pick<DhtOptions, "admits">>;

/** The port and node ids that an earlier run used. */
export interface FormerSockets {
  readonly port: number;
  /** The node id of each socket, by host. */
  readonly ids: ReadonlyMap<string, Id>;
}

/** The combined result of an item search over all IP families. */
export interface Search {
  /** The newest valid item. */
  readonly item: Item | undefined;
  readonly results: readonly ItemResult[];
  /** Nothing was found, and none of the other nodes has answered: the item may well exist. */
  readonly isInconclusive: boolean;
  /**
   * Puts an item on the nodes that this search found; it must be a "write" search. `copies` is the highest count among
   * the IP families.
   */
  put(item: Item, cas?: number | bigint): Promise<WriteResult>;
}

/** This machine's DHT nodes, one per listening address. Reads and writes use every node that knows other nodes. */
export class MultihomedDht {
  /** Whether bootstrap nodes were configured, so that other nodes are expected to exist. */
  hasBootstrapNodes = false;

  private constructor(readonly sockets: readonly DhtSocket[]) {
    for (const { node } of sockets) node.sibling = sockets.find((other) => other.node.family !== node.family)?.node;
  }

  /** Listens at one port on all hosts. Throws as `DhtSocket.open`. */
  static async open(
    settings: SocketSettings,
    former?: FormerSockets,
  ): Promise<MultihomedDht> {
    // Try the former port first, since other nodes know this node's id at that port. Try ephemeral ports several times,
    // since a port that is free in one IP family may be taken in the other.
    const ports = settings.port ? [settings.port] : [former?.port ?? settings.port ?? DHT_PORT, 0, 0, 0];
    for (;;) {
      try {
        return new MultihomedDht(await openAll(settings, ports.shift()!, former));
      } catch (error) {
        if (ports.length === 0 || errorCode((error as Error).cause) !== "EADDRINUSE") throw error;
      }
    }
  }

  get port(): number {
    return this.sockets[0]!.udp.port;
  }

  /** The total number of nodes in the routing tables. */
  get nodes(): number {
    return this.sockets.reduce((sum, { node }) => sum + node.table.size, 0);
  }

  /** Enters the network through these addresses. Resolves, once the neighbours are known, to how many have answered. */
  async join(addresses: readonly Address[]): Promise<number> {
    const answered = await Promise.all(this.sockets.map((socket) => {
      const own = addresses.filter((address) => familyOf(address) === socket.node.family);
      return own.length === 0 ? 0 : socket.run<number>((node, nowMs, onDone) => node.join(own, nowMs, onDone));
    }));
    return answered.reduce((sum, count) => sum + count, 0);
  }

  async search(request: ItemRequest): Promise<Search> {
    const sockets = this.#active();
    const results = await Promise.all(
      sockets.map((socket) => socket.run<ItemResult>((node, nowMs, onDone) => findItem(node, request, nowMs, onDone))),
    );
    let newest: Item | undefined;
    for (const { item } of results) if (item !== undefined && isNewer(item, newest)) newest = item;
    const put = (item: Item, cas?: number | bigint): Promise<WriteResult> =>
      written(
        sockets.map((socket, at) =>
          socket.run((node, nowMs, onDone) => putItem(node, results[at]!, { item, cas }, nowMs, onDone))
        ),
      );
    return { item: newest, results, isInconclusive: newest === undefined && this.#isCutOff(results), put };
  }

  /**
   * Returns the peers that have announced an info-hash. Throws UNAVAILABLE if none is known and no other node answers.
   */
  async peers(infoHash: Id): Promise<Address[]> {
    const results = await Promise.all(
      this.#active().map((socket) =>
        socket.run<PeersResult>((node, nowMs, onDone) => findPeers(node, infoHash, nowMs, onDone))
      ),
    );
    const peers = [...new Set(results.flatMap(({ peers }) => peers))];
    if (peers.length === 0 && this.#isCutOff(results)) throw cutOff();
    return peers;
  }

  /** Announces this machine as a peer for an info-hash. Port 0 means the DHT's own port. */
  announce(infoHash: Id, port: number): Promise<WriteResult> {
    return written(
      this.#active().map((socket) =>
        socket.run((node, nowMs, onDone) =>
          findPeers(node, infoHash, nowMs, (found) => announcePeer(node, found, port, node.nowMs, onDone))
        )
      ),
    );
  }

  /** See `Republisher.keep`. */
  keep(name: string, kept: readonly PublishedEntry[], copies: number): void {
    for (const socket of this.sockets) socket.act((node, nowMs) => node.republisher.keep(name, kept, copies, nowMs));
  }

  drop(name: string): void {
    for (const { node } of this.sockets) node.republisher.drop(name);
  }

  /** Begins the republishing that is due without waiting for the next periodic check. */
  republish(): void {
    for (const socket of this.sockets) {
      socket.act((node, nowMs) => {
        node.advanceTo(nowMs);
        node.republisher.runDue();
      });
    }
  }

  close(): void {
    for (const socket of this.sockets) socket.close();
  }

  /**
   * Reports whether no node answered although other nodes should exist. A node that has always been alone is the whole
   * network.
   */
  #isCutOff(results: readonly LookupResult[]): boolean {
    const expectsOthers = this.hasBootstrapNodes || this.sockets.some(({ node }) => node.hasMetOthers);
    return expectsOthers && results.every(({ closest }) => closest.length === 0);
  }

  /**
   * Returns the sockets whose nodes know other nodes. If none does, returns all, so that data is stored for later
   * joiners of either family.
   */
  #active(): readonly DhtSocket[] {
    return this.nodes === 0 ? this.sockets : this.sockets.filter(({ node }) => node.table.size > 0);
  }
}

/** Returns the error for a read that is inconclusive because no other node answered. */
export function cutOff(): CellError {
  const advice = "cell dht stats shows how many are known, and cell dht join HOST:PORT enters a network.";
  return new CellError("UNAVAILABLE", `this node has no copy, and no other node of the DHT answers. ${advice}`);
}

async function openAll(
  { hosts, isReadOnly, limited, admits }: SocketSettings,
  firstPort: number,
  former: FormerSockets | undefined,
): Promise<DhtSocket[]> {
  const sockets: DhtSocket[] = [];
  for (const host of hosts) {
    const port = sockets[0]?.udp.port ?? firstPort;
    try {
      sockets.push(
        await DhtSocket.open({ host, port, id: former?.ids.get(host), isReadOnly, limited, ...admits && { admits } }),
      );
    } catch (error) {
      if (host === "::" && sockets.length > 0 && NO_IPV6.has(errorCode((error as Error).cause))) continue;
      for (const socket of sockets) socket.close();
      throw error;
    }
  }
  return sockets;
}

async function written(writes: readonly Promise<WriteResult>[]): Promise<WriteResult> {
  const results = await Promise.all(writes);
  return {
    copies: Math.max(...results.map(({ copies }) => copies)),
    refusals: results.flatMap(({ refusals }) => refusals),
  };
}
