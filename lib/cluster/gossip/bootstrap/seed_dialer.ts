import { formatAddress } from "../../../base/mod.ts";
import type { Contact } from "./contact_address.ts";
import { ContactList, dialDelayMs } from "./contact_list.ts";
import { GOSSIP_PORT, NODE_PORT } from "../../../host/home/mod.ts";
import type { DnsResolver } from "../transport/dns_resolver.ts";
import type { SocketAddress } from "../transport/socket_address.ts";
import type { StreamTarget } from "../push_pull/stream_target.ts";

/** The maximum number of addresses dialed for one DNS name. */
const DIALS_PER_NAME_MAX = 4;
/**
 * How many rounds of dialing the seeds use only datagrams before a stream is tried too. The gossip keys may have
 * rotated while this node was away.
 */
const DATAGRAM_ONLY_ROUNDS = 2;

/** The minimum interval between two rounds of dialing the seeds, however often `hurry` is called. */
export const HURRY_MS = 500;

/** The dependencies of `SeedDialer`. */
export interface SeedDialerDependencies {
  /** Reports whether this node knows no other member. */
  isAlone(): boolean;
  /** Reports whether this node has a key to encrypt datagrams. */
  hasKey(): boolean;
  /** Whether a living member, or this node itself, is at this address. */
  isMemberAt(address: string): boolean;
  sayHello(to: SocketAddress): void;
  exchange(target: StreamTarget): void;
  /** Like `exchange`, but a failure is expected and not logged. */
  search(target: StreamTarget): void;
  /** Whether a member that is not behind NAT has failed or left. */
  isMemberAbsent(): boolean;
  random(): number;
  steadyMs(): number;
}

/** Dials the configured seeds, and the nodes that this node has met before, to find the cluster. */
export class SeedDialer {
  readonly contactList: ContactList;
  /** When `dialAll` should next be called. */
  nextAtMs: number;
  #rounds = 0;
  #dialedAtMs = -Infinity;
  #isStopped = false;

  constructor(
    private readonly deps: SeedDialerDependencies,
    private readonly resolver: DnsResolver,
    seeds: readonly string[],
    remembered: readonly string[],
  ) {
    this.contactList = new ContactList(seeds, remembered);
    this.nextAtMs = deps.steadyMs();
  }

  /** Dials all contacts, and plans the next round. */
  dialAll(): void {
    const isAlone = this.deps.isAlone();
    this.#rounds++;
    this.#dialedAtMs = this.deps.steadyMs();
    this.nextAtMs = this.#dialedAtMs + dialDelayMs(this.#rounds, isAlone, this.deps.random());
    for (const contact of this.contactList.contacts(isAlone)) void this.#dial(contact);
  }

  /** Resets the dialing backoff. Call it when this node finds itself alone. */
  hurry(): void {
    this.#rounds = 0;
    this.nextAtMs = Math.max(this.deps.steadyMs(), this.#dialedAtMs + HURRY_MS);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Resolves a contact's host name afresh, and sends a hello to its addresses. */
  async #dial({ gossip, nodePort }: Contact): Promise<void> {
    const hosts = (await this.resolver.fresh(gossip.host)).slice(0, DIALS_PER_NAME_MAX);
    for (const host of hosts) {
      const address = { host, port: gossip.port };
      if (this.#isStopped || this.deps.isMemberAt(formatAddress(address.host, address.port))) continue;
      this.deps.sayHello(address);
      const port = nodePort ?? (gossip.port === GOSSIP_PORT ? NODE_PORT : undefined);
      if (port !== undefined) this.#tryStream({ node: undefined, hosts: [host], nodePort: port, tlsPort: port });
    }
  }

  /** Opens a stream if the two nodes may have no gossip key in common, so that a hello cannot be decrypted. */
  #tryStream(target: StreamTarget): void {
    if (this.deps.isAlone()) {
      if (this.#rounds > DATAGRAM_ONLY_ROUNDS || !this.deps.hasKey()) this.deps.exchange(target);
    } else if (this.deps.isMemberAbsent()) {
      // The absent member may have been restored at the seed's address, from a backup with outdated keys.
      this.deps.search(target);
    }
  }
}
