import { ifWellFormed, MS, SECOND } from "../../base/mod.ts";
import { RandomTurns, ringAfter } from "./exchange_partners.ts";
import { NO_VERSION, type Signed } from "./record_types.ts";
import { answerExchange, offerOf, RecordExchange } from "./record_exchange.ts";
import type { RecordStore } from "./record_store.ts";
import { MANY_NODES, nodeCountOf } from "./service_node_count.ts";
import { isPersonal, keyOf } from "./signed_record.ts";

/** A starting node waits this long for the records of a node that was there before it. */
export const LISTEN_MS_MAX = 5 * SECOND;
/** The bounds on the pause between anti-entropy exchanges. The pause is half the time since the last record change. */
const PAUSE_MS_MIN = 1 * SECOND;
const PAUSE_MS_MAX = 30 * SECOND;
/** `PAUSE_MS_MIN` of a large cluster, where an exchange mostly finds records whose broadcasts are on their way. */
const LARGE_PAUSE_MS_MIN = 5 * SECOND;
/**
 * A large service's status "waiting" or "starting" is broadcast only after a delay, which grows like the duration of a
 * roll-out. Usually the result replaces it before. The maximum is far below `SILENCE_MS_MAX`.
 */
const PROGRESS_DELAY = { perNodeMs: 450 * MS, maxMs: 15 * SECOND };
/** The maximum number of concurrent exchanges. An unresponsive node blocks only one of them. */
const EXCHANGES_MAX = 3;
/**
 * The maximum number of new records from one anti-entropy exchange that are also broadcast. With more, as when a
 * returning node catches up, only a large cluster broadcasts some.
 */
const PASSED_ON_MAX = 16;
/** The maximum number of members to which an urgent record is sent directly. They then broadcast it. */
const PUSHED_TO_MAX = 8;
/**
 * The maximum number of records buffered, for `EARLY_MS` each, because they arrived before gossip announced their
 * writer.
 */
const EARLY_RECORDS_MAX = 64;
const EARLY_MS = 2 * SECOND;

/** The transport that carries fleet records to other nodes. */
export interface FleetWire {
  /** Broadcasts a record to all members, replacing any queued broadcast with the same key. */
  broadcast(key: string, record: Uint8Array): void;
  /** Sends a request to another node's `answer`. Calls `done` asynchronously, with undefined if there was no answer. */
  exchange(node: string, request: Uint8Array, done: (answer: Uint8Array | undefined) => void): void;
}

/** The dependencies of a `RecordSpreader`. */
export interface SpreaderOptions {
  readonly records: RecordStore;
  readonly wire: FleetWire;
  steadyMs(): number;
  random(): number;
  /** Whether this node belongs to a cluster, and so must wait for other nodes' records before it acts. */
  readonly hasOthers: boolean;
  /** Brings this node's status of a service up to date, for a node that is about to change the service. */
  refreshStatus(service: string): void;
}

/** Replicates records to all nodes: quickly by broadcast, and reliably by periodic anti-entropy exchanges. */
export class RecordSpreader {
  #listensUntilMs: number;
  #peers: readonly string[] = [];
  /** The members that have just appeared, which may have records that this node lacks. */
  #newPeers: string[] = [];
  readonly #exchanging = new Set<string>();
  /** The statuses that wait for `PROGRESS_DELAY`, by key, the oldest first. */
  readonly #delayed = new Map<string, { readonly record: Signed; readonly untilMs: number }>();
  readonly #randomTurns: RandomTurns;
  #changedAtMs: number;
  #exchangeAtMs = Infinity;
  #early: { readonly bytes: Uint8Array; readonly untilMs: number }[] = [];

  constructor(private readonly options: SpreaderOptions) {
    this.#changedAtMs = options.steadyMs();
    this.#randomTurns = new RandomTurns(this.#changedAtMs);
    this.#listensUntilMs = options.hasOthers ? this.#changedAtMs + LISTEN_MS_MAX : -Infinity;
  }

  /** Whether this node is still waiting for its first sync after startup, so that its records may be stale. */
  get isListening(): boolean {
    return this.#listensUntilMs !== -Infinity;
  }

  get nextAtMs(): number {
    const listenedAtMs = this.isListening ? this.#listensUntilMs : Infinity;
    const delayedAtMs = this.#delayed.values().next().value?.untilMs ?? Infinity;
    return Math.min(this.#exchangeAtMs, listenedAtMs, delayedAtMs, this.#early[0]?.untilMs ?? Infinity);
  }

  /** A node that waits for its first records spares no effort, so its cluster does not count as large yet. */
  get #isLarge(): boolean {
    return this.#peers.length + 1 >= MANY_NODES && !this.isListening;
  }

  /** The peers whose `NodeSpec` record this node has. */
  get #knownPeers(): string[] {
    return this.#peers.filter((node) => this.options.records.table.get("node", "", node) !== undefined);
  }

  get #pauseMsMin(): number {
    return this.#isLarge ? LARGE_PAUSE_MS_MIN : PAUSE_MS_MIN;
  }

  /** Sets the other live members, with which records are exchanged. `newPeers` are those that have just appeared. */
  setPeers(peers: readonly string[], newPeers: readonly string[]): void {
    const isFirst = this.#peers.length === 0;
    // In a large cluster, only its two neighbours meet a new member. Otherwise each join costs a connection to all.
    const ring = ringAfter(this.options.records.self, peers);
    const met = this.#isLarge ? newPeers.filter((node) => node === ring[0] || node === ring.at(-1)) : newPeers;
    this.#peers = peers;
    this.#newPeers = [...new Set([...this.#newPeers, ...met])];
    if (isFirst && peers.length > 0) this.#exchangeAtMs = this.options.steadyMs() + PAUSE_MS_MIN;
    this.#retryEarly();
    this.#exchangeWithNewPeers();
  }

  /** Broadcasts a record: at once, unless it only shows the progress of one of many nodes. */
  tell(record: Signed): void {
    if (!this.#isMereProgress(record)) return this.#broadcast(record);
    const key = keyOf(record.body.kind, record.subject, record.writer);
    const delayMs = Math.min(this.#peers.length * PROGRESS_DELAY.perNodeMs, PROGRESS_DELAY.maxMs);
    const untilMs = this.#delayed.get(key)?.untilMs ?? this.options.steadyMs() + delayMs;
    this.#delayed.set(key, { record, untilMs });
  }

  /**
   * Sends records directly to some members, without waiting for the next gossip round. Calls `done` when all have
   * answered.
   */
  push(urgent: readonly Signed[], done: () => void = () => {}): void {
    const { records, wire } = this.options;
    const peers = this.#knownPeers.slice(0, PUSHED_TO_MAX);
    let pending = peers.length;
    if (pending === 0 || urgent.length === 0) return done();
    const request = offerOf(urgent, records);
    for (const node of peers) wire.exchange(node, request, () => --pending === 0 && done());
  }

  onBroadcast(bytes: Uint8Array, untilMs = this.options.steadyMs() + EARLY_MS): void {
    const { records, steadyMs } = this.options;
    const result = records.take(bytes);
    if (typeof result === "object") return this.#broadcast(result);
    if (result === "known") return;
    const mayWait = result === "stranger" && steadyMs() < untilMs && this.#early.length < EARLY_RECORDS_MAX;
    if (mayWait) this.#early.push({ bytes, untilMs });
    else records.refused[result]++;
  }

  /** Answers a request of another node. Throws `MalformedError`. */
  answer(request: Uint8Array): Uint8Array {
    const { options, isListening } = this;
    return answerExchange(request, { ...options, isListening, take: (batch) => this.#take(batch) });
  }

  tick(): void {
    const nowMs = this.options.steadyMs();
    if (nowMs >= this.#listensUntilMs) this.#listensUntilMs = -Infinity;
    if (nowMs >= (this.#early[0]?.untilMs ?? Infinity)) this.#retryEarly();
    for (const { record, untilMs } of this.#delayed.values()) if (nowMs >= untilMs) this.#broadcast(record);
    if (nowMs < this.#exchangeAtMs) return;
    const pauseMs = Math.min(Math.max((nowMs - this.#changedAtMs) / 2, this.#pauseMsMin), PAUSE_MS_MAX);
    this.#exchangeAtMs = this.#peers.length === 0 ? Infinity : nowMs + pauseMs;
    // Prefer members whose `NodeSpec` record this node has. Any other member has just joined, and starts an
    // exchange itself.
    const known = this.#knownPeers;
    const peers = known.length > 0 ? known : this.#peers;
    const [successor] = ringAfter(this.options.records.self, peers);
    if (successor === undefined) return;
    const isRandom = !this.#isLarge || this.#randomTurns.take(nowMs);
    this.#meet(isRandom ? peers[Math.floor(this.options.random() * peers.length)]! : successor);
  }

  /** Compares all records with a member, which refreshes its status of `service` first. `done` is called also when that fails. */
  exchangeWith(node: string, service: string, done: () => void): void {
    const exchange = new RecordExchange(this.options.records, (batch) => this.#take(batch));
    const onAnswer = (answer: Uint8Array | undefined): void => {
      const step = answer && ifWellFormed(() => ({ request: exchange.next(answer) }));
      if (step?.request !== undefined) return this.options.wire.exchange(node, step.request, onAnswer);
      if (step === undefined) this.#randomTurns.hurry();
      if (step !== undefined && !exchange.isPeerListening) {
        this.#listensUntilMs = -Infinity;
        // One exchange with an up-to-date node is enough, so skip the other new peers.
        this.#newPeers = [];
      }
      done();
    };
    this.options.wire.exchange(node, exchange.begin(service), onAnswer);
  }

  /** Begins an anti-entropy exchange with `node`, unless `EXCHANGES_MAX` are running. */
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
    if (accepted.length <= PASSED_ON_MAX) return accepted.forEach((record) => this.tell(record));
    this.#hurry();
    if (!this.#isLarge) return;
    this.#randomTurns.onCatchUp(accepted.map(({ writer }) => writer));
    // Few members meet a returning node, so the others depend on them for the commands that it took while away.
    for (const record of accepted) if (!isPersonal(record.body.kind)) this.tell(record);
  }

  #broadcast({ body: { kind }, subject, writer, bytes }: Signed): void {
    const key = keyOf(kind, subject, writer);
    this.#delayed.delete(key);
    this.options.wire.broadcast(key, bytes);
    if (kind !== "note") this.#hurry();
  }

  /** Whether a record says that one of a large service's nodes waits or starts, and nothing that other nodes need. */
  #isMereProgress({ body, subject }: Signed): boolean {
    if (body.kind !== "holding" || !body.isHeld || body.isLeaving || body.hasLease) return false;
    const isWaiting = body.release === NO_VERSION && body.replicas === 0 && !body.hasData && !body.isTakenOver;
    const { attempt } = body;
    const isUnderWay = attempt === undefined ? isWaiting : attempt.state === "starting" && attempt.hook === undefined;
    return isUnderWay && nodeCountOf(subject, this.options.records.table) >= MANY_NODES;
  }

  #retryEarly(): void {
    for (const { bytes, untilMs } of this.#early.splice(0)) this.onBroadcast(bytes, untilMs);
  }

  #hurry(): void {
    this.#changedAtMs = this.options.steadyMs();
    if (this.#peers.length > 0) this.#exchangeAtMs = Math.min(this.#exchangeAtMs, this.#changedAtMs + this.#pauseMsMin);
  }
}
