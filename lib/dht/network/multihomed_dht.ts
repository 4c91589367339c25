import { CellError, errorCode } from "../../base/mod.ts";
import {
  type Address,
  announcePeer,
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

/** What a machine without IPv6 says to a socket at "::". */
const NO_IPV6: ReadonlySet<string | undefined> = new Set(["EAFNOSUPPORT", "EADDRNOTAVAIL"]);

/** The sockets that an earlier run had. */
export interface FormerSockets {
  readonly port: number;
  /** By host. */
  readonly ids: ReadonlyMap<string, Id>;
}

/** What a search has found in all families. */
export interface Search {
  /** The newest valid item. */
  readonly item: Item | undefined;
  readonly results: readonly ItemResult[];
  /** Nothing was found, and none of the other nodes has answered: the item may well exist. */
  readonly isInconclusive: boolean;
  /** Puts an item at the nodes that a search for writing has found. `copies` is that of the best family. */
  put(item: Item, cas?: number | bigint): Promise<WriteResult>;
}

/** This machine in the DHT: a node at each of its addresses. Reads and writes go through all that know other nodes. */
export class MultihomedDht {
  /** It was given nodes to enter by, so it is not meant to be alone. */
  hasBootstrapNodes = false;

  private constructor(readonly sockets: readonly DhtSocket[]) {
    for (const { node } of sockets) node.sibling = sockets.find((other) => other.node.family !== node.family)?.node;
  }

  /** Listens at one port on all hosts. Throws as `DhtSocket.open`. */
  static async open(
    settings: Pick<DhtSettings, "hosts" | "port" | "isReadOnly" | "limited">,
    former?: FormerSockets,
  ): Promise<MultihomedDht> {
    // A port that is free in one family may be taken in the other, so "any" has several tries.
    // The former one comes first: others know the node's id at that port.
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

  /** Nodes in the routing tables. */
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

  /** Throws UNAVAILABLE if it knows of none and no other node answers. */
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

  /** Port 0 stands for the DHT's own. */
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

  /** A node that has never had another one is the whole network. */
  #isCutOff(results: readonly LookupResult[]): boolean {
    const expectsOthers = this.hasBootstrapNodes || this.sockets.some(({ node }) => node.hasMetOthers);
    return expectsOthers && results.every(({ closest }) => closest.length === 0);
  }

  /** A node that is alone holds everything itself, for whoever joins in either family. */
  #active(): readonly DhtSocket[] {
    return this.nodes === 0 ? this.sockets : this.sockets.filter(({ node }) => node.table.size > 0);
  }
}

/** The error of a read that cannot tell whether there is something. */
export function cutOff(): CellError {
  const advice = "cell dht stats shows how many are known, and cell dht join HOST:PORT enters a network.";
  return new CellError("UNAVAILABLE", `this node has no copy, and no other node of the DHT answers. ${advice}`);
}

async function openAll(
  { hosts, isReadOnly, limited }: Pick<DhtSettings, "hosts" | "isReadOnly" | "limited">,
  firstPort: number,
  former: FormerSockets | undefined,
): Promise<DhtSocket[]> {
  const sockets: DhtSocket[] = [];
  for (const host of hosts) {
    const port = sockets[0]?.udp.port ?? firstPort;
    try {
      sockets.push(await DhtSocket.open({ host, port, id: former?.ids.get(host), isReadOnly, limited }));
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
