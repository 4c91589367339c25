import { isIP } from "node:net";
import { formatAddress, MINUTE, SECOND } from "../../../base/mod.ts";

/** Nodes whose routes are kept: more than a cluster has members. The one that changed least recently makes room. */
export const ROUTES_MAX = 12_000;
/** An address from which a node was heard so recently is not given up: what got lost was something else. */
const FRESH_MS = 2 * SECOND;
/** A router's mapping is used for so long after the last datagram came through it. */
export const MAPPING_MS = 1 * MINUTE;
/** A mapping is refreshed after so much silence. Many routers forget one after 30 s. */
export const MAPPING_QUIET_MS = 15 * SECOND;

interface Route {
  /** The addresses that the member has signed. */
  readonly candidates: readonly string[];
  /** A name never equals the source of a datagram, so it cannot be told from a mapping. */
  readonly hasName: boolean;
  /** Which candidate is used. */
  index: number;
  /** When a datagram came from that candidate; -Infinity if none did. */
  heardAtMs: number;
}

/** The address that a router has given to a member's socket. */
interface Mapping {
  readonly address: string;
  readonly heardAtMs: number;
}

/**
 * Where a member's datagrams are sent. Its signed addresses come first: the one that it was heard from, or the next one when
 * that is silent. A member that speaks only from another address is behind a router, and is answered at that mapping.
 */
export class RouteTable {
  /** By node id. */
  readonly #byNode = new Map<string, Route>();
  /** By node id; only of members that are not heard at a signed address. */
  readonly #mappings = new Map<string, Mapping>();
  /** Node ids by every signed address. */
  readonly #byCandidate = new Map<string, string>();

  get size(): number {
    return this.#byNode.size;
  }

  /** Whether any member is reached through a mapping. */
  get hasMappings(): boolean {
    return this.#mappings.size > 0;
  }

  /** A member is reached at these hosts, the best first, with this port. */
  set(id: string, hosts: readonly string[], port: number): void {
    const candidates = hosts.map((host) => formatAddress(host, port));
    if (this.#byNode.get(id)?.candidates.join() === candidates.join()) return;
    this.delete(id);
    const [oldest] = this.#byNode.keys();
    if (this.#byNode.size >= ROUTES_MAX && oldest !== undefined) this.delete(oldest);
    const hasName = hosts.some((host) => isIP(host) === 0);
    this.#byNode.set(id, { candidates, hasName, index: 0, heardAtMs: -Infinity });
    for (const candidate of candidates) this.#byCandidate.set(candidate, id);
  }

  delete(id: string): void {
    for (const candidate of this.#byNode.get(id)?.candidates ?? []) {
      // Another node may have the address meanwhile.
      if (this.#byCandidate.get(candidate) === id) this.#byCandidate.delete(candidate);
    }
    this.#byNode.delete(id);
    this.#mappings.delete(id);
  }

  /** A datagram came from this member's gossip socket, with this source. Returns whether its router has replaced a mapping. */
  heard(id: string, from: string, nowMs: number): boolean {
    this.heardNearby(id, from, nowMs);
    if (this.#byNode.get(id)?.hasName !== false || this.isHeardDirectly(id)) return false;
    const before = this.#mappings.get(id)?.address ?? from;
    this.#mappings.set(id, { address: from, heardAtMs: nowMs });
    return before !== from;
  }

  /** The member was heard on the local network, and may be at this address. Counts only if it has signed the address. */
  heardNearby(id: string, address: string, nowMs: number): void {
    const route = this.#byNode.get(id);
    const index = route?.candidates.indexOf(address) ?? -1;
    if (route === undefined || index === -1) return;
    route.index = index;
    route.heardAtMs = nowMs;
    this.#mappings.delete(id);
  }

  /** This member does not answer where it was asked: the next address is tried, unless it speaks from this one. */
  unanswered(id: string, nowMs: number): void {
    const route = this.#byNode.get(id);
    if (route === undefined || nowMs - route.heardAtMs < FRESH_MS) return;
    route.index = (route.index + 1) % route.candidates.length;
    route.heardAtMs = -Infinity;
  }

  /** Whether the member was heard at the signed address that is used for it. */
  isHeardDirectly(id: string): boolean {
    return (this.#byNode.get(id)?.heardAtMs ?? -Infinity) !== -Infinity;
  }

  /** Where to send a datagram for this member; undefined for a node that is none. */
  resolve(id: string): string | undefined {
    const route = this.#byNode.get(id);
    return this.#mappings.get(id)?.address ?? route?.candidates[route.index];
  }

  /** Forgets the mappings that have been silent for too long. Returns the members whose mappings need a refresh. */
  sweepMappings(nowMs: number): string[] {
    const quiet: string[] = [];
    for (const [id, { heardAtMs }] of this.#mappings) {
      if (nowMs - heardAtMs >= MAPPING_MS) this.#mappings.delete(id);
      else if (nowMs - heardAtMs >= MAPPING_QUIET_MS) quiet.push(id);
    }
    return quiet;
  }

  /** The member that has signed this address; undefined when none has. */
  memberAt(address: string): string | undefined {
    return this.#byCandidate.get(address);
  }
}
