import { networkInterfaces } from "node:os";
import { isLoopback } from "../../base/mod.ts";
import type { Stats } from "../../dht/mod.ts";
import type { Reach } from "../../service/open_port/mod.ts";

const NO_RELAY = "Or a reachable machine that trusts the author relays, with [registry] seed = true in its node.toml";

/** All that a machine knows of the way to it. */
export interface ReachFacts {
  /** The number of the TCP port on this machine. */
  readonly port: number;
  /** The number of other nodes that the DHT knows; undefined if no DHT runs. */
  readonly dhtNodes: number | undefined;
  /** Whether no node of the DHT has taken the last announcement. */
  readonly isUnstored?: boolean;
  /** The address of a router that has not promised to forward the port. */
  readonly router: string | undefined;
  /** A peer that has got through. */
  readonly visitor: string | undefined;
  /** A relay that has tried in vain. */
  readonly missedBy: string | undefined;
  readonly relays: readonly string[];
}

/** Says whether strangers get to this machine, and otherwise what is in the way. */
export function reachOf({ port, dhtNodes, isUnstored, router, visitor, missedBy, relays }: ReachFacts): Reach {
  const blocked = (why: string): Reach => ({ state: "blocked", text: why });
  const open = `your router and firewall forward TCP port ${port}`;
  if (dhtNodes === undefined) {
    return blocked("no dht runs on this machine, so nobody finds it. Run: cell deploy dht --lan");
  }
  if (isUnstored) {
    return blocked(
      "no node of the DHT has stored the address of this machine, so nobody finds it. See: cell dht stats",
    );
  }
  if (relays.length > 0) {
    const through = relays.map((relay) => relay.slice(0, relay.lastIndexOf(":"))).join(", ");
    return { state: "relayed", text: `reachable through the relay at ${through}. Calls are faster if ${open}` };
  }
  if (visitor !== undefined) {
    return { state: "direct", text: `reachable: a peer at ${visitor} has got through to TCP port ${port}` };
  }
  if (missedBy !== undefined) {
    const peer = missedBy.slice(0, missedBy.lastIndexOf(":"));
    return blocked(`a peer at ${peer} cannot reach this machine, and has no room to relay. Let ${open}. ${NO_RELAY}`);
  }
  if (dhtNodes === 0) return blocked("the dht knows no other node, so nobody finds this machine. See: cell dht stats");
  if (router !== undefined) {
    return blocked(
      `this machine is behind a router at ${router}, no peer has got through, and none relays. Let ${open}. ${NO_RELAY}`,
    );
  }
  return { state: "untested", text: `no peer has got through to this machine yet. Callers reach it if ${open}` };
}

/** Whether this machine has an IP address. */
export function isOwnAddress(host: string): boolean {
  return isLoopback(host) ||
    Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === host));
}

/** The address at which the DHT sees this machine, if it sees none of the machine's own. */
export function routerOf({ sockets }: Pick<Stats, "sockets">): string | undefined {
  const seen = sockets.flatMap(({ address }) => address?.replace(/^\[|\]?:\d+$/g, "") ?? []);
  return seen.some(isOwnAddress) ? undefined : seen[0];
}
