import { formatPublicKey, isPrivateAddress } from "../../base/mod.ts";
import { type KeyPair, signRaw } from "../../net/identity/mod.ts";
import { dhtProviders } from "../../registry/mod.ts";
import { type Reach, relaysKeyOf } from "../../service/open_port/mod.ts";
import { type OwnPort, RelayGuest } from "../relay/mod.ts";
import type { HostAnnouncer } from "./host_announcer.ts";
import type { HostPort } from "./host_port.ts";
import { reachOf, routerOf } from "./reach.ts";

/** The maximum number of authors for whom a machine looks for relays. Each costs lookups and connections. */
const AUTHORS_MAX = 16;

/** Finds out whether strangers get to the port, and keeps relays where they do not. */
export class HostReach {
  readonly #guests = new Map<string, RelayGuest>();
  #authors: readonly string[] = [];

  constructor(
    private readonly port: HostPort,
    private readonly announcer: HostAnnouncer,
    private readonly key: KeyPair,
    private readonly onChange: () => void,
  ) {}

  /** Sets the authors whose callers have to get here. */
  follow(authors: readonly string[]): void {
    this.#authors = authors;
    const followed = authors.slice(0, AUTHORS_MAX);
    for (const [author, guest] of this.#guests) {
      if (followed.includes(author)) continue;
      guest.close();
      this.#guests.delete(author);
    }
    const { port, announcer, key } = this;
    const own: OwnPort = {
      key: formatPublicKey(key.publicKey),
      sign: (bytes) => signRaw(key, bytes),
      local: port.local,
      outsidePort: () => announcer.outsidePort,
      isReached: () => this.#visitor() !== undefined,
      onMissed: () => port.visitors = {},
      attribute: (localPort, network) => port.attribute(localPort, network),
    };
    for (const author of followed) {
      const find = (): Promise<readonly string[]> => dhtProviders(relaysKeyOf(author));
      this.#guests.getOrInsertComputed(author, () => new RelayGuest(author, own, find, this.onChange));
    }
  }

  /** Whether this machine needs a relay for an author's callers, and so cannot be one. */
  isGuest(author: string): boolean {
    return this.#guests.get(author)?.missedBy !== undefined;
  }

  /** The reach for each author whose first search has ended. */
  byAuthor(): Record<string, Reach> {
    const { dht, isMapped } = this.announcer;
    if (dht === undefined) return {};
    const facts = {
      port: this.port.local.port,
      dhtNodes: dht?.nodes,
      isUnstored: this.announcer.isUnstored,
      router: dht === null || isMapped ? undefined : routerOf(dht),
      visitor: this.#visitor(),
    };
    return Object.fromEntries(this.#authors.flatMap((author) => {
      const { hasSearched = true, relays = [], missedBy } = this.#guests.get(author) ?? {};
      return hasSearched ? [[author, reachOf({ ...facts, relays, missedBy })]] : [];
    }));
  }

  /** A neighbour on the LAN proves nothing about the way through a router to the internet. */
  #visitor(): string | undefined {
    const router = this.announcer.dht ? routerOf(this.announcer.dht) : undefined;
    const { fromInternet, fromLan } = this.port.visitors;
    return fromInternet ?? (router === undefined || isPrivateAddress(router) ? fromLan : undefined);
  }
}
