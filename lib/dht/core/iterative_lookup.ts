import type { Dictionary } from "./bencode.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, familyOf, mayTell } from "./compact_address.ts";
import { addressGroupOf, ALPHA, K, type Limited } from "./dht_options.ts";
import { compareDistance, headOf, type Id, rankIn, withHead } from "./xor_distance.ts";
import { type Contact, contactsIn, type Fields, type Reply } from "./krpc.ts";
import { gapsOf } from "./lookup_gaps.ts";
import type { QueryListener } from "./pending_queries.ts";
import { isSecureId } from "./secure_node_id.ts";

/** The number of disjoint lookup paths (S/Kademlia). A malicious node misleads only the path that queried it. */
export const PATHS = 3;
/** The maximum number of queries in one lookup. */
export const LOOKUP_QUERIES_MAX = 300;
/**
 * The maximum number of gaps that a lookup probes concurrently. A gap is an id range near the target that may hold
 * undiscovered nodes.
 */
const GAPS_AT_ONCE = 4;
/** The number of nodes that a lookup asks about each unexplored id range. The first answer counts. */
const PROBES_PER_GAP = 2;
/**
 * How many bits deeper than the routing table's last bucket a lookup searches for undiscovered nodes. An id range at
 * that depth holds 0.3 honest nodes on average.
 */
const GAP_DEPTH_EXTRA = 6;
const METHOD_UNKNOWN = 204;
/**
 * The response fields that show that a DHT node supports storage. A node whose response has none of them only helps to
 * find other nodes.
 */
const STORE_FIELDS = ["token", "v", "values"];

/** One step of a lookup. `hop` counts the queries that led to the node one after the other, from 1. */
export interface LookupEvent {
  readonly kind: "ask" | "probe" | "answer" | "slow" | "fail";
  readonly contact: Contact;
  readonly hop: number;
  readonly path: number;
  /** The fields of the node's response, if `kind` is "answer". */
  readonly values?: Dictionary;
}

/** A node that has answered a lookup. */
export interface Responder extends Contact {
  readonly values: Dictionary;
}

/** How a lookup has ended. */
export interface LookupResult {
  readonly target: Id;
  /**
   * The nearest nodes that answered, nearest first. Nodes with unverified ids are included in addition to the requested
   * count.
   */
  readonly closest: readonly Responder[];
  /** The hop count of the answer that satisfied `isEnough`, or else of the nearest node. */
  readonly hops: number;
  readonly queries: number;
}

/** The parameters and callbacks of a lookup. */
export interface LookupRequest {
  readonly method: "find_node" | "get_peers" | "get";
  readonly target: Id;
  /** How many of the nearest nodes must answer. */
  readonly count: number;
  /** Called with every answer. Returning true ends the lookup at once. */
  isEnough?(responder: Responder, isAtTarget: boolean): boolean;
  onEvent?: ((event: LookupEvent) => void) | undefined;
  onDone(result: LookupResult): void;
}

/** The parts of a `DhtNode` that a lookup uses. */
export interface LookupHost {
  readonly id: Id;
  readonly limited: Limited;
  /** See `RoutingTable.depth`. */
  readonly depth: number;
  /** See `DhtOptions.admits`. */
  admits(address: Address): boolean;
  ask(to: Address, method: string, args: Fields, listener: QueryListener): boolean;
  isSilent(address: Address): boolean;
}

interface Candidate extends Contact {
  /** The first 32 bits of the candidate's XOR distance to the target. */
  readonly distance: number;
  readonly isVerified: boolean;
  readonly hop: number;
  readonly path: number;
  /**
   * The candidate's state. "doubted": queried although it recently failed to answer. "guide": it returns nodes but
   * stores nothing, so it does not count among the nearest. A late answer from a "failed" node is still used.
   */
  state: "new" | "asked" | "doubted" | "slow" | "answered" | "guide" | "failed";
  values?: Dictionary;
}

const idOf = ({ id }: Contact): Id => id;
const isLive = ({ state }: Candidate): boolean => state === "new" || state === "asked" || state === "answered";

/**
 * Finds the nodes nearest to a target by querying successively nearer nodes.
 *
 * While approaching, it keeps `ALPHA` queries in flight, with at least one on each path. Once the nearest known node
 * has answered, it queries all remaining needed nodes at once, and probes the gaps (`lookup_gaps.ts`). It stops when
 * those nodes have answered, no gap is left, and the nearest node of each path has answered. It waits for slow nodes
 * only while no node at all has answered.
 */
export class IterativeLookup {
  /** The DHT nodes that this lookup has learned of, nearest to the target first. */
  readonly #candidates: Candidate[] = [];
  readonly #known = new Set<Binary>();
  readonly #addressGroups = new Set<Binary>();
  /**
   * The number of pending queries for each unexplored id range (gap), keyed by the gap's distance to the target. 0
   * means that probing the gap has finished.
   */
  readonly #probes = new Map<number, number>();
  #queries = 0;
  #hasAnswer = false;
  #isDone = false;

  constructor(private readonly host: LookupHost, private readonly request: LookupRequest) {}

  /** Starts the lookup at `seeds`, which are distributed round-robin over the disjoint lookup paths. */
  start(seeds: readonly Contact[]): void {
    for (const [index, seed] of seeds.entries()) this.#add(seed, 1, index % PATHS);
    this.#advance();
  }

  #add({ id, address }: Contact, hop: number, path: number): void {
    if (id === this.host.id || this.#known.has(id + address)) return;
    this.#known.add(id + address);
    const { target } = this.request;
    const distance = (headOf(id) ^ headOf(target)) >>> 0;
    const isVerified = isSecureId(id, address);
    const candidate: Candidate = { id, address, distance, isVerified, hop, path, state: "new" };
    this.#candidates.splice(rankIn(this.#candidates, idOf, target, id), 0, candidate);
  }

  #advance(): void {
    if (this.#isDone) return;
    for (let next = this.#next(); next !== undefined; next = this.#next()) this.#ask(next);
    const needed = this.#needed(isLive);
    const isProbing = needed[0]?.state === "answered" && this.#probeGaps(needed);
    if (isProbing || [...needed, ...this.#pathHeads()].some(({ state }) => state === "asked")) return;
    if (!this.#hasAnswer && this.#candidates.some(({ state }) => state === "slow" || state === "doubted")) return;
    this.#finish();
  }

  /** The candidate to ask now, if any. */
  #next(): Candidate | undefined {
    if (this.#queries >= LOOKUP_QUERIES_MAX) return undefined;
    const head = this.#pathHeads().find(({ state }) => state === "new");
    if (head !== undefined) return head;
    const needed = this.#needed(isLive);
    // Queries to nodes that are no longer among the nearest do not count against `ALPHA`.
    const isFull = needed.filter(({ state }) => state === "asked").length >= ALPHA;
    return isFull && needed[0]?.state !== "answered" ? undefined : needed.find(({ state }) => state === "new");
  }

  #pathHeads(): Candidate[] {
    const heads: Candidate[] = [];
    for (let path = 0; path < PATHS; path++) {
      const head = this.#candidates.find((one) => one.path === path && isLive(one));
      if (head !== undefined) heads.push(head);
    }
    return heads;
  }

  /**
   * Returns the nearest `count` candidates whose node ids are valid for their IP addresses (verified), plus up to
   * `count` unverified candidates that are nearer than the last of them.
   */
  #needed(counts: (candidate: Candidate) => boolean): Candidate[] {
    const { count } = this.request;
    const needed: Candidate[] = [];
    let verified = 0;
    for (const candidate of this.#candidates) {
      if (!counts(candidate) || (!candidate.isVerified && needed.length - verified === count)) continue;
      needed.push(candidate);
      if (candidate.isVerified && ++verified === count) break;
    }
    return needed;
  }

  #ask(candidate: Candidate): void {
    const { host, request: { method } } = this;
    const addressGroup = addressGroupOf(host.limited, candidate.address);
    candidate.state = "failed";
    if (this.#addressGroups.has(addressGroup)) return;
    if (!this.#send(candidate, method)) return;
    this.#addressGroups.add(addressGroup);
    candidate.state = host.isSilent(candidate.address) ? "doubted" : "asked";
    this.#tell("ask", candidate);
  }

  /** Queries a candidate. If it does not support the method, it is asked for its neighbours instead. */
  #send(candidate: Candidate, method: LookupRequest["method"]): boolean {
    const { target } = this.request;
    const args = method === "get_peers" ? { info_hash: target } : { target };
    const isSent = this.#queries < LOOKUP_QUERIES_MAX && this.host.ask(candidate.address, method, args, {
      onSlow: () => this.#settle(candidate, candidate.state === "doubted" ? "failed" : "slow"),
      onLate: () => this.#settle(candidate, "failed"),
      onEnd: (answer) => {
        if (answer?.kind === "reply") return this.#onReply(candidate, answer);
        const mayGuide = answer?.code === METHOD_UNKNOWN && method !== "find_node" && !this.#isDone;
        if (!mayGuide || !this.#send(candidate, "find_node")) this.#settle(candidate, "failed");
      },
    });
    if (isSent) this.#queries++;
    return isSent;
  }

  #settle(candidate: Candidate, state: "slow" | "failed"): void {
    if (candidate.state === state) return;
    candidate.state = state;
    this.#tell(state === "slow" ? "slow" : "fail", candidate);
    this.#advance();
  }

  #onReply(candidate: Candidate, { sender, values }: Reply): void {
    if (this.#isDone) return;
    const { id, address, hop, path } = candidate;
    if (sender !== id) {
      // The node answered with a different id than the lookup expected at its address. Add it under its real id, so
      // that it is queried again if it is near enough.
      this.#addressGroups.delete(addressGroupOf(this.host.limited, address));
      this.#add({ id: sender, address }, hop, path);
      return this.#settle(candidate, "failed");
    }
    const counts = this.request.method === "find_node" || STORE_FIELDS.some((field) => values.has(field));
    candidate.state = counts ? "answered" : "guide";
    candidate.values = values;
    this.#hasAnswer = true;
    this.#learn(candidate, values, this.request.target);
    this.#tell("answer", candidate, values);
    const isAtTarget = this.#candidates.find(isLive)?.state === "answered";
    if (this.request.isEnough?.({ id, address, values }, isAtTarget)) this.#finish(hop);
    else this.#advance();
  }

  #learn({ address, hop, path }: Candidate, values: Dictionary, near: Id): void {
    const told = contactsIn(values, familyOf(address)).filter((contact) =>
      mayTell(address, contact.address) && this.host.admits(contact.address)
    );
    if (told.length > K) told.sort((one, other) => compareDistance(near, one.id, other.id)).length = K;
    for (const contact of told) this.#add(contact, hop + 1, path);
  }

  /**
   * Queries the nearest id ranges that may hold undiscovered nodes (`gapsOf`). Returns whether such a query is pending.
   */
  #probeGaps(needed: readonly Candidate[]): boolean {
    const isComplete = needed.filter(({ isVerified }) => isVerified).length === this.request.count;
    const gaps = gapsOf({
      distances: this.#candidates.map(({ distance }) => distance),
      horizon: isComplete ? needed.at(-1)!.distance : Infinity,
      depthMax: this.host.depth + GAP_DEPTH_EXTRA,
      isProbed: (distance) => this.#probes.get(distance) === 0,
    }).slice(0, GAPS_AT_ONCE);
    for (const gap of gaps) if (!this.#probes.has(gap)) this.#probe(gap);
    return gaps.some((gap) => this.#probes.get(gap) !== 0);
  }

  #probe(gap: number): void {
    const target = withHead(this.request.target, headOf(this.request.target) ^ gap);
    const nearness = ({ distance, isVerified }: Candidate): number =>
      ((distance ^ gap) >>> 0) + (isVerified ? 0 : 2 ** 32);
    const informants = this.#candidates.filter(({ state }) => state === "answered" || state === "guide")
      .sort((one, other) => nearness(one) - nearness(other)).slice(0, PROBES_PER_GAP);
    const leave = (waiting: number): void => {
      this.#probes.set(gap, Math.max(waiting, 0));
      this.#advance();
    };
    let sent = 0;
    for (const informant of informants) {
      const isSent = this.#queries < LOOKUP_QUERIES_MAX && this.host.ask(informant.address, "find_node", { target }, {
        onSlow: () => leave(this.#probes.get(gap)! - 1),
        onEnd: (answer) => {
          if (answer?.kind === "reply" && !this.#isDone) this.#learn(informant, answer.values, target);
          leave(0);
        },
      });
      if (!isSent) continue;
      sent++;
      this.#queries++;
      this.#tell("probe", informant);
    }
    this.#probes.set(gap, sent);
  }

  #finish(hops?: number): void {
    this.#isDone = true;
    const answered = this.#needed(({ state }) => state === "answered");
    const closest = answered.map(({ id, address, values }) => ({ id, address, values: values! }));
    const { target } = this.request;
    this.request.onDone({ target, closest, hops: hops ?? answered[0]?.hop ?? 0, queries: this.#queries });
  }

  #tell(kind: LookupEvent["kind"], { id, address, hop, path }: Candidate, values?: Dictionary): void {
    if (!this.#isDone) this.request.onEvent?.({ kind, contact: { id, address }, hop, path, ...(values && { values }) });
  }
}
