import { answerWithin, assert, CellError, ConnectionQuota, KIB, MINUTE, Notifier, SECOND } from "../../base/mod.ts";
import { createServer, currentCall, type Handler, type RpcServer } from "../../rpc/mod.ts";
import { networkOfAddress } from "../../service/mod.ts";
import { type Arrival, dialPort, RELAY, RELAY_SCHEMA, SEED } from "../../service/open_port/mod.ts";
import { provedKey, type Seat, seated, type Seating, seatRequest } from "./seats.ts";

/** The limits for relayed connections and for dials back, in total and for one address. */
const CONNECTIONS = { max: 256, nodeMax: 32 } as const;
const DIALS = { max: 64, nodeMax: 16 } as const;
/** The time that a guest has to answer a caller. */
const ANSWER_MS_MAX = 5 * SECOND;
/** Connections take turns in pieces of this size, so that a download does not hold up the calls. */
const TURN_BYTES = 16 * KIB;
/** After a pause, the bytes of this time pass at once. */
const BURST_MS = 1 * SECOND;
/** How long `guestsOf` names an author whose last guest has left. A stranger could otherwise flood the DHT by coming and going. */
const LINGER_MS = 1 * MINUTE;

/** The bounds that the owner sets for a relay. */
export interface Relaying extends Seating {
  /** For all connections and both directions together. Above zero. */
  readonly bytesPerSecond: number;
}

type Bytes = AsyncIterable<Uint8Array>;

interface Guest extends Seat {
  readonly id: string;
  /** The callers of which the guest has not been told. */
  readonly arrivals: Set<Arrival>;
  readonly changed: Notifier;
}

/** Carries connections to guests, which it cannot read. */
export class Relay {
  readonly server: RpcServer;
  #relaying: Relaying | undefined;
  readonly #guests = new Map<string, Guest>();
  /** By author: when a guest has last left. */
  readonly #leftAtMs = new Map<string, number>();
  /** By ticket: takes the guest's bytes, and returns the caller's. */
  readonly #waiting = new Map<string, (answer: Bytes) => Bytes>();
  readonly #connections = new ConnectionQuota(CONNECTIONS);
  readonly #dials = new ConnectionQuota(DIALS);
  /** When the bytes that have passed are paid for. */
  #paidAtMs = -Infinity;

  /** `ownKey` returns the key that the port shows. `onAuthor` is called when `guestsOf` has gained one. */
  constructor(private readonly ownKey: () => string, private readonly onAuthor: () => void) {
    const handlers = {
      dialBack: { fn: (port: number) => this.#dialBack(port) },
      attend: { fn: (author: string, key: string, signature: Uint8Array) => this.#attend(author, key, signature) },
      guests: {
        fn: (author: string) => this.#seated().filter((one) => one.author === author).map(({ id }) => id),
      },
      relay: { fn: (guest: string, bytes: Bytes) => this.#relay(guest, bytes) },
      answer: { fn: (ticket: string, bytes: Bytes) => this.#answer(ticket, bytes) },
    } as Record<string, Handler>;
    const limits = { messageBytesMax: 512 * KIB, connectionCallsMax: CONNECTIONS.max };
    // A stranger must not fill the agent's log.
    this.server = createServer({ schema: RELAY_SCHEMA, handlers, instance: RELAY, limits, log: () => {} });
  }

  /** The authors who have guests here, or had one a moment ago. */
  get guestsOf(): string[] {
    const present = new Set(this.#guests.values().map(({ author }) => author));
    const lingers = (author: string): boolean =>
      performance.now() - (this.#leftAtMs.get(author) ?? -Infinity) < LINGER_MS;
    return this.#relaying?.authors.filter((author) => present.has(author) || lingers(author)) ?? [];
  }

  /** Sets the bounds, and sends the guests beyond them away. Undefined ends the relayed connections, too. */
  allow(relaying: Relaying | undefined): void {
    this.#relaying = relaying;
    this.#unseat();
  }

  #seated(): Guest[] {
    return this.#relaying === undefined ? [] : seated([...this.#guests.values()], this.#relaying);
  }

  /** Sends away the guests for whom there is no seat. */
  #unseat(): void {
    const kept = new Set(this.#seated());
    for (const guest of this.#guests.values()) {
      if (kept.has(guest)) continue;
      this.#guests.delete(guest.id);
      guest.changed.notify();
    }
  }

  /** Dials a port at the caller's own address. Returns the key that answers there, or "" if none does. */
  async #dialBack(port: number): Promise<string> {
    const { address, network, signal } = visitor();
    this.#bounds();
    using _slot = this.#dials.take(network, "dialing back");
    const link = await dialPort(address.replace(/\d+$/, String(port)), SEED, signal).catch(() => undefined);
    link?.close();
    return link?.peer.cluster ?? "";
  }

  /** Keeps the caller as a guest, and tells it who arrives. The first list is empty, and confirms the seat. */
  async *#attend(author: string, claimedKey: string, signature: Uint8Array): AsyncGenerator<Arrival[]> {
    const { network, signal } = visitor();
    if (!this.#bounds().authors.includes(author)) throw new CellError("NOT_FOUND", "it does not relay for this author");
    const key = provedKey(claimedKey, seatRequest(this.ownKey(), author), signature);
    const isListed = this.guestsOf.includes(author);
    let id: string;
    do id = crypto.randomUUID().slice(0, 8); while (this.#guests.has(id));
    const guest: Guest = { id, author, network, key, arrivals: new Set(), changed: new Notifier() };
    this.#guests.set(id, guest);
    this.#unseat();
    if (!this.#guests.has(id)) throw new CellError("RESOURCE_EXHAUSTED", "it has no room for another host");
    if (!isListed) this.onAuthor();
    try {
      while (this.#guests.has(id) && !signal.aborted) {
        const seen = guest.changed.count;
        const arrivals = [...guest.arrivals];
        guest.arrivals.clear();
        yield arrivals;
        await guest.changed.after(seen, signal);
      }
    } finally {
      this.#guests.delete(id);
      this.#leftAtMs.set(author, performance.now());
    }
  }

  /** Sends a caller's bytes to a guest, and yields the guest's. */
  async *#relay(id: string, bytes: Bytes): AsyncGenerator<Uint8Array> {
    const { network } = visitor();
    const guest = this.#guests.get(id);
    if (guest === undefined) throw new CellError("UNAVAILABLE", `relaying to ${id}: that host has left this relay`);
    using _slot = this.#connections.take(network, `relaying to ${id}`);
    const arrival = { ticket: crypto.randomUUID(), network };
    const answered = Promise.withResolvers<Bytes>();
    this.#waiting.set(arrival.ticket, (answer) => {
      answered.resolve(answer);
      return bytes;
    });
    guest.arrivals.add(arrival);
    guest.changed.notify();
    const answer = await answerWithin(answered.promise, ANSWER_MS_MAX);
    this.#waiting.delete(arrival.ticket);
    guest.arrivals.delete(arrival);
    if (answer === undefined) throw new CellError("UNAVAILABLE", `relaying to ${id}: that host does not answer`);
    yield* this.#paced(answer);
  }

  /** The guest's half of `relay`. */
  async *#answer(ticket: string, bytes: Bytes): AsyncGenerator<Uint8Array> {
    const join = this.#waiting.get(ticket);
    if (join === undefined) throw new CellError("NOT_FOUND", "that caller has left");
    this.#waiting.delete(ticket);
    yield* this.#paced(join(bytes));
  }

  async *#paced(source: Bytes): AsyncGenerator<Uint8Array> {
    for await (const bytes of source) {
      for (let start = 0; start < bytes.length; start += TURN_BYTES) {
        const piece = bytes.subarray(start, start + TURN_BYTES);
        const nowMs = performance.now();
        const costMs = piece.length / this.#bounds().bytesPerSecond * SECOND;
        this.#paidAtMs = Math.max(this.#paidAtMs, nowMs - BURST_MS) + costMs;
        if (this.#paidAtMs > nowMs) await Bun.sleep(this.#paidAtMs - nowMs);
        yield piece;
      }
    }
  }

  #bounds(): Relaying {
    if (this.#relaying === undefined) throw new CellError("UNAVAILABLE", "its owner has turned relaying off");
    return this.#relaying;
  }
}

/** The other end of the running call. */
function visitor(): { address: string; network: string; signal: AbortSignal } {
  const { peer, signal } = currentCall()!;
  assert(peer.kind === "anonymous", "only the open port passes links to a relay");
  return { address: peer.address, network: networkOfAddress(peer.address), signal };
}
