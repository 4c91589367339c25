import { isIP } from "node:net";
import { formatAddress, MINUTE, SECOND } from "../../../base/mod.ts";

/**
 * The maximum number of routes, which exceeds any cluster's size. Beyond it, the least recently changed route is
 * evicted.
 */
export const ROUTES_MAX = 12_000;
/** A missed probe does not switch addresses if the node was heard within this time. */
const FRESH_MS = 2 * SECOND;
/** How long a NAT mapping is used after its last datagram. */
export const MAPPING_MS = 1 * MINUTE;
/** The idle time after which a NAT mapping is refreshed. Many routers drop a mapping after 30 s. */
export const MAPPING_QUIET_MS = 15 * SECOND;

interface Route {
  /** The addresses that the member has signed. */
  readonly candidates: readonly string[];
  /**
   * Whether a candidate is a DNS name. A name never equals a datagram's source, so NAT cannot be detected for such a
   * member.
   */
  readonly hasName: boolean;
  /** The index in `candidates` of the address in use. */
  index: number;
  /** When a datagram last came from the address in use; -Infinity if none has. */
  heardAtMs: number;
}

/** The address that a router has given to a member's socket. */
interface Mapping {
  readonly address: string;
  readonly heardAtMs: number;
}

/**
 * Chooses the address to which a member's datagrams are sent. It prefers the signed address from which the member was
 * heard, and tries the next if that does not answer. A member heard only from an unsigned address is behind NAT, and is
 * answered at that address.
 */
export class RouteTable {
  /** The routes by node id. */
  readonly #byNode = new Map<string, Route>();
  /** The NAT mappings by node id, only for members that are not heard at a signed address. */
  readonly #mappings = new Map<string, Mapping>();
  /** Node ids by every signed address. */
  readonly #byCandidate = new Map<string, string>();

  get size(): number {
    return this.#byNode.size;
  }

  /** Whether any member is reached at an address that its NAT router has assigned. */
  get hasMappings(): boolean {
    return this.#mappings.size > 0;
  }

  /** Sets a member's signed hosts, best first, and its gossip port. */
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
      // Keep the address's entry if another node has taken the address since.
      if (this.#byCandidate.get(candidate) === id) this.#byCandidate.delete(candidate);
    }
    this.#byNode.delete(id);
    this.#mappings.delete(id);
  }

  /** Records the source address of a member's gossip datagram. Returns whether its NAT mapping has changed. */
  heard(id: string, from: string, nowMs: number): boolean {
    this.heardNearby(id, from, nowMs);
    if (this.#byNode.get(id)?.hasName !== false || this.isHeardDirectly(id)) return false;
    const before = this.#mappings.get(id)?.address ?? from;
    this.#mappings.set(id, { address: from, heardAtMs: nowMs });
    return before !== from;
  }

  /**
   * Switches a member's route to `address`, at which it was heard on the local network. Does nothing unless its signed
   * record lists that address.
   */
  heardNearby(id: string, address: string, nowMs: number): void {
    const route = this.#byNode.get(id);
    const index = route?.candidates.indexOf(address) ?? -1;
    if (route === undefined || index === -1) return;
    route.index = index;
    route.heardAtMs = nowMs;
    this.#mappings.delete(id);
  }

  /**
   * Switches to the member's next address after a missed probe, unless it was heard at the current address recently.
   */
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

  /** Returns the address that a member's router has assigned; undefined unless the member is heard there. */
  mappedAddress(id: string): string | undefined {
    return this.#mappings.get(id)?.address;
  }

  /** Returns the address to send a member's datagrams to; undefined for an unknown node. */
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
