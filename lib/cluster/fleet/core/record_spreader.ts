import { ifWellFormed, SECOND } from "../../../base/mod.ts";
import type { Signed } from "./record_types.ts";
import { answerExchange, offerOf, RecordExchange } from "./record_exchange.ts";
import type { RecordStore } from "./record_store.ts";
import { keyOf } from "./signed_record.ts";

/** A starting node waits this long for the records of a node that was there before it. */
export const LISTEN_MS_MAX = 5 * SECOND;
/** The pause between two exchanges is half the time since the last change, within these bounds. */
const PAUSE_MS_MIN = 1 * SECOND;
const PAUSE_MS_MAX = 30 * SECOND;
/** A node that does not answer holds up no more than one of these. */
const EXCHANGES_MAX = 3;
/** New records from an exchange are broadcast as well, unless they are the bulk that a returning node catches up on. */
const PASSED_ON_MAX = 16;
/** An urgent record goes straight to so many members, which broadcast it. */
const PUSHED_TO_MAX = 8;
/** A new member's records may overtake the gossip that it has joined. So many wait for it, for so long. */
const EARLY_RECORDS_MAX = 64;
const EARLY_MS = 2 * SECOND;

/** The ways to the other nodes. */
export interface FleetWire {
  /** Tells all members, in the place of a broadcast with the same key that still waits. */
  broadcast(key: string, record: Uint8Array): void;
  /** Brings a request to another node's `answer`. `done` is called later, with undefined if there was no answer. */
  exchange(node: string, request: Uint8Array, done: (answer: Uint8Array | undefined) => void): void;
}

/** The dependencies of a `RecordSpreader`. */
export interface SpreaderOptions {
  readonly records: RecordStore;
  readonly wire: FleetWire;
  steadyMs(): number;
  random(): number;
  /** Whether this node belongs to a cluster, and so has to listen first. */
  readonly hasOthers: boolean;
  /** Brings this node's status of a service up to date, for a node that is about to change the service. */
  refreshStatus(service: string): void;
}

/** Brings records to all nodes: at once by broadcast, and for certain by exchanges with one member after the other. */
export class RecordSpreader {
  #listensUntilMs: number;
  #peers: readonly string[] = [];
  /** Members that have just come: each may know what this node does not. */
  #newPeers: string[] = [];
  readonly #exchanging = new Set<string>();
  #changedAtMs: number;
  #exchangeAtMs = Infinity;
  #early: { readonly bytes: Uint8Array; readonly untilMs: number }[] = [];

  constructor(private readonly options: SpreaderOptions) {
    this.#changedAtMs = options.steadyMs();
    this.#listensUntilMs = options.hasOthers ? this.#changedAtMs + LISTEN_MS_MAX : -Infinity;
  }

  /** Whether this node may still know old records only. */
  get isListening(): boolean {
    return this.#listensUntilMs !== -Infinity;
  }

  get nextAtMs(): number {
    const listenedAtMs = this.isListening ? this.#listensUntilMs : Infinity;
    return Math.min(this.#exchangeAtMs, listenedAtMs, this.#early[0]?.untilMs ?? Infinity);
  }

  /** Tells the other live members. Exchanges go to the members of `peers`. */
  setPeers(peers: readonly string[], newPeers: readonly string[]): void {
    const isFirst = this.#peers.length === 0;
    this.#peers = peers;
    this.#newPeers = [...new Set([...this.#newPeers, ...newPeers])];
    if (isFirst && peers.length > 0) this.#exchangeAtMs = this.options.steadyMs() + PAUSE_MS_MIN;
    this.#retryEarly();
    this.#exchangeWithNewPeers();
  }

  /** Broadcasts a record. */
  tell({ body: { kind }, subject, writer, bytes }: Signed): void {
    this.options.wire.broadcast(keyOf(kind, subject, writer), bytes);
    if (kind !== "note") this.#hurry();
  }

  /** Hands records to some members now: a broadcast waits for the next round of gossip. `done` is called when all have answered. */
  push(urgent: readonly Signed[], done: () => void = () => {}): void {
    const { records, wire } = this.options;
    const peers = this.#peers.filter((node) => records.table.get("node", "", node) !== undefined).slice(
      0,
      PUSHED_TO_MAX,
    );
    let pending = peers.length;
    if (pending === 0 || urgent.length === 0) return done();
    const request = offerOf(urgent, records);
    for (const node of peers) wire.exchange(node, request, () => --pending === 0 && done());
  }

  onBroadcast(bytes: Uint8Array, untilMs = this.options.steadyMs() + EARLY_MS): void {
    const { records, steadyMs } = this.options;
    const result = records.take(bytes);
    if (typeof result === "object") return this.tell(result);
    if (result === "known") return;
    const mayWait = result === "stranger" && steadyMs() < untilMs && this.#early.length < EARLY_RECORDS_MAX;
    if (mayWait) this.#early.push({ bytes, untilMs });
    else records.refused[result]++;
  }

  /** Answers a request of another node. Throws `MalformedError`. */
  answer(request: Uint8Array): Uint8Array {
    return answerExchange(request, {
      ...this.options,
      take: (batch) => this.#take(batch),
      isListening: this.isListening,
    });
  }

  tick(): void {
    const nowMs = this.options.steadyMs();
    if (nowMs >= this.#listensUntilMs) this.#listensUntilMs = -Infinity;
    if (nowMs >= (this.#early[0]?.untilMs ?? Infinity)) this.#retryEarly();
    if (nowMs < this.#exchangeAtMs) return;
    const pauseMs = Math.min(Math.max((nowMs - this.#changedAtMs) / 2, PAUSE_MS_MIN), PAUSE_MS_MAX);
    this.#exchangeAtMs = this.#peers.length === 0 ? Infinity : nowMs + pauseMs;
    // A member without a spec is too old to answer, or so new that it asks by itself.
    const known = this.#peers.filter((node) => this.options.records.table.get("node", "", node) !== undefined);
    const peers = known.length > 0 ? known : this.#peers;
    const peer = peers[Math.floor(this.options.random() * peers.length)];
    if (peer !== undefined) this.#meet(peer);
  }

  /** Compares all records with a member, which refreshes its status of `service` first. `done` is called also when that fails. */
  exchangeWith(node: string, service: string, done: () => void): void {
    const exchange = new RecordExchange(this.options.records, (batch) => this.#take(batch));
    const onAnswer = (answer: Uint8Array | undefined): void => {
      const step = answer && ifWellFormed(() => ({ request: exchange.next(answer) }));
      if (step?.request !== undefined) return this.options.wire.exchange(node, step.request, onAnswer);
      if (step !== undefined && !exchange.isPeerListening) {
        this.#listensUntilMs = -Infinity;
        // One informed node has told what the others would.
        this.#newPeers = [];
      }
      done();
    };
    this.options.wire.exchange(node, exchange.begin(service), onAnswer);
  }

  /** Begins an exchange, unless too many are going on. */
  #meet(node: string): void {
    if (this.#exchanging.has(node) || this.#exchanging.size >= EXCHANGES_MAX) return;
    this.#exchanging.add(node);
    this.exchangeWith(node, "", () => {
      this.#exchanging.delete(node);
      this.#exchangeWithNewPeers();
    });
  }

  #exchangeWithNewPeers(): void {
    while (this.#newPeers.length > 0 && this.#exchanging.size < EXCHANGES_MAX) {
      const [node] = this.#newPeers.splice(Math.floor(this.options.random() * this.#newPeers.length), 1);
      this.#meet(node!);
    }
  }

  #take(batch: readonly Uint8Array[]): void {
    const { records } = this.options;
    const accepted: Signed[] = [];
    for (const bytes of batch) {
      const result = records.take(bytes);
      if (typeof result === "object") accepted.push(result);
      else if (result !== "known") records.refused[result]++;
    }
    if (accepted.length > PASSED_ON_MAX) this.#hurry();
    else for (const record of accepted) this.tell(record);
  }

  #retryEarly(): void {
    for (const { bytes, untilMs } of this.#early.splice(0)) this.onBroadcast(bytes, untilMs);
  }

  #hurry(): void {
    this.#changedAtMs = this.options.steadyMs();
    if (this.#peers.length > 0) this.#exchangeAtMs = Math.min(this.#exchangeAtMs, this.#changedAtMs + PAUSE_MS_MIN);
  }
}
