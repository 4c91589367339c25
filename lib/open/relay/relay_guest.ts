import { connect } from "node:net";
import { pipeline } from "node:stream/promises";
import { CellError, formatPublicKey, MINUTE, Notifier, SECOND, shuffle, toCellError } from "../../base/mod.ts";
import { bytePipe } from "../../net/tls/mod.ts";
import type { RpcClient } from "../../rpc/mod.ts";
import { type Arrival, networkOfHost, portClient, RELAY } from "../../service/open_port/mod.ts";
import { seatRequest } from "./seats.ts";

/** The number of relays that a guest keeps, so that one may fail, or withhold its callers. */
const SEATS_MAX = 3;
/** The number of new relays that one search asks, since anyone can announce. */
const ASKED_MAX = 8;
/** The maximum number of connections that one relay may pass on. */
const PIPES_MAX = 256;
/** A machine that nobody reaches pauses for a tenth of the time for which that has been so, within these bounds. */
const URGENT_MS_MIN = 3 * SECOND;
const URGENT_MS_MAX = 15 * SECOND;
/** The pause of any other machine. A port may have been forwarded or closed meanwhile. */
const SEARCH_MS = 2 * MINUTE;
const DIAL_BACK_MS_MAX = 10 * SECOND;

/** The port to which a guest passes its callers. */
export interface OwnPort {
  readonly key: string;
  /** Signs with the private half of `key`. */
  sign(bytes: Uint8Array): Uint8Array;
  /** Where this process reaches the port. */
  readonly local: { readonly host: string; readonly port: number };
  /** The number that strangers dial, which the router may have changed. */
  outsidePort(): number;
  /** Whether a peer is known to have got through. */
  isReached(): boolean;
  /** Reports that all relays which have dialed back have failed. */
  onMissed(): void;
  /** Until the result is disposed of, the connection from `localPort` counts as one from `network`. */
  attribute(localPort: number, network: string): Disposable;
}

/** Keeps this machine reachable for the callers of one author, through those relays that cannot dial it. */
export class RelayGuest {
  /** Whether the first search has ended. */
  hasSearched = false;
  /** A relay that has failed to dial this machine in the last search, unless another one has succeeded. */
  missedBy: string | undefined;
  /** By the relay's address. */
  readonly #seats = new Map<string, { readonly leave: AbortController; isConfirmed: boolean }>();
  readonly #lost = new Notifier();
  readonly #closed = new AbortController();

  /** `findRelays` returns their addresses. `onChange` is called when `relays` or the fields may have changed. */
  constructor(
    private readonly author: string,
    private readonly own: OwnPort,
    private readonly findRelays: () => Promise<readonly string[]>,
    private readonly onChange: () => void,
  ) {
    void this.#run();
  }

  /** The relays that have this machine as a guest. */
  get relays(): string[] {
    return [...this.#seats].filter(([, { isConfirmed }]) => isConfirmed).map(([address]) => address).sort();
  }

  /** Leaves all relays. The connections that they carry go on. */
  close(): void {
    this.#closed.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    for (let reachedAtMs = performance.now(); !signal.aborted;) {
      const seen = this.#lost.count;
      const beganAtMs = performance.now();
      await this.#search();
      const isReached = this.#seats.size > 0 || this.own.isReached();
      const urgentMs = Math.min((performance.now() - reachedAtMs) / 10, URGENT_MS_MAX);
      await this.#lost.after(seen, signal, isReached ? SEARCH_MS : urgentMs);
      // A relay that ends each seat at once must not make this loop spin.
      await new Notifier().after(0, signal, Math.max(0, beganAtMs + URGENT_MS_MIN - performance.now()));
      if (isReached) reachedAtMs = performance.now();
    }
  }

  async #search(): Promise<void> {
    // The port's status reports a DHT that fails.
    const found = (await this.findRelays().catch(() => [])).filter((address) => !this.#seats.has(address));
    const asked = [...this.#seats.keys(), ...shuffle(found, Math.random).slice(0, ASKED_MAX)];
    // Most announced relays may be gone, or behind routers themselves.
    const results = await Promise.all(asked.map((address) => this.#visit(address).catch(() => undefined)));
    this.missedBy = results.includes("through") ? undefined : asked[results.indexOf("missed")];
    if (this.missedBy !== undefined) this.own.onMissed();
    this.hasSearched = true;
    this.onChange();
  }

  /** Has a relay dial this machine back, and takes or leaves a seat there. */
  async #visit(address: string): Promise<"through" | "missed"> {
    const { signal } = this.#closed;
    let relayKey = "";
    const client = await portClient(address, RELAY, signal, (key) => {
      relayKey = formatPublicKey(key);
      if (relayKey === this.own.key) throw new CellError("INVALID_ARGUMENT", "it is this machine");
    });
    let attended: Promise<void> | undefined;
    try {
      const shown = await client.call("dialBack", [this.own.outsidePort()], { signal, timeoutMs: DIAL_BACK_MS_MAX })
        .catch((error: unknown) => {
          // Strangers can use up a relay's dials, and must not lock out a machine that nobody reaches.
          if (toCellError(error).code !== "RESOURCE_EXHAUSTED" || this.own.isReached()) throw error;
        });
      if (shown === this.own.key) {
        this.#seats.get(address)?.leave.abort();
        return "through";
      }
      // One machine could otherwise announce three ports, and withhold all callers.
      const isSeatedThere = this.#seats.keys().some((other) => networkOfHost(other) === networkOfHost(address));
      if (isSeatedThere || this.#seats.size >= SEATS_MAX) return "missed";
      const answered = Promise.withResolvers<void>();
      attended = this.#attend(address, relayKey, client, answered.resolve);
      await answered.promise;
      return "missed";
    } finally {
      void Promise.resolve(attended).then(() => client.close());
    }
  }

  /** Holds a seat, and resolves when it and its connections have ended. `onAnswer` is called once the relay has decided. */
  async #attend(address: string, relayKey: string, client: RpcClient, onAnswer: () => void): Promise<void> {
    const seat = { leave: new AbortController(), isConfirmed: false };
    const signal = AbortSignal.any([seat.leave.signal, this.#closed.signal]);
    const pipes = new Set<Promise<void>>();
    const late = setTimeout(() => seat.leave.abort(), DIAL_BACK_MS_MAX);
    const request = [this.author, this.own.key, this.own.sign(seatRequest(relayKey, this.author))];
    this.#seats.set(address, seat);
    try {
      for await (const arrivals of client.stream("attend", request, { signal }) as AsyncIterable<Arrival[]>) {
        clearTimeout(late);
        seat.isConfirmed = true;
        onAnswer();
        for (const arrival of arrivals.slice(0, PIPES_MAX - pipes.size)) {
          const pipe = this.#answer(client, arrival).finally(() => pipes.delete(pipe));
          pipes.add(pipe);
        }
      }
    } catch {
      // The relay is full or gone. The next search replaces it.
    }
    clearTimeout(late);
    this.#seats.delete(address);
    onAnswer();
    if (seat.isConfirmed) this.#lost.notify();
    this.onChange();
    await Promise.all(pipes);
  }

  /** Joins a caller with the own port, which runs TLS with it as with any caller. */
  async #answer(client: RpcClient, { ticket, network }: Arrival): Promise<void> {
    using attribution = new DisposableStack();
    const socket = connect({ ...this.own.local, noDelay: true });
    // The bytes flow only after this event, so the port knows the caller before it admits it.
    socket.once("connect", () => attribution.use(this.own.attribute(socket.localPort!, network)));
    const pipe = bytePipe((outgoing) => client.stream("answer", [ticket, outgoing]) as AsyncIterable<Uint8Array>);
    // A connection that breaks is the business of its two ends.
    await Promise.allSettled([pipeline(pipe, socket), pipeline(socket, pipe)]);
  }
}
