import { MS, SECOND } from "../base/mod.ts";
import {
  type Coordinate,
  type CoordinateFlaw,
  distanceMs,
  flawOf,
  magnitudeOf,
  movementMs,
  origin,
} from "./coordinate.ts";
import { nearestOf } from "./lowest_cost_items.ts";
import { SampledPeer } from "./sampled_peer.ts";
import { SpringRelaxation } from "./spring_relaxation.ts";

/**
 * The longest round trip accepted. A longer sample comes from a stalled process or a clock jump. The value is serf's.
 */
export const RTT_MS_MAX = 10 * SECOND;
/** The number of nearest peers that a node keeps sampling (Dabek, section 4.4). */
export const NEAR_PEERS = 24;
/** One in this many samples goes to a near peer. */
export const SAMPLES_PER_NEAR = 3;
/**
 * The maximum number of peers whose round trips are remembered. With more, more estimates are real measurements, but
 * older ones.
 */
export const PEERS_MAX = 256;
/** The distance scale of the pull toward the origin. Smaller stops drift sooner, but compresses the space. */
const GRAVITY_MS = 150 * SECOND;
/**
 * The coordinate is published again once it has moved by this fraction of the usual error of the node's round-trip
 * estimates. A larger value saves broadcasts and costs accuracy.
 */
const DAMPING_SHARE = 0.3;
/**
 * The smallest move that updates the published coordinate. Larger saves broadcasts on a LAN; smaller distinguishes its
 * racks.
 */
const MOVEMENT_MS_MIN = 0.25 * MS;
/**
 * The coordinate is published again when its error estimate has grown or shrunk by more than this factor. Errors below
 * `ERROR_SMALL` count as `ERROR_SMALL`.
 */
const ERROR_TIMES_MAX = 3;
const ERROR_SMALL = 0.1;

/** Why a sample is rejected. */
export type Rejection = CoordinateFlaw | "round_trip";

/** The counters of a `Vivaldi` since its creation. */
export interface VivaldiStats {
  samples: number;
  /** How often the published coordinate has moved. */
  moves: number;
  /** How often this node's own coordinate became invalid, and began again at the origin. */
  resets: number;
  readonly rejected: Record<Rejection, number>;
}

/** One node's coordinate, and what it remembers of its peers. */
export class Vivaldi {
  readonly stats: VivaldiStats = {
    samples: 0,
    moves: 0,
    resets: 0,
    rejected: { dimension: 0, extent: 0, height: 0, error: 0, round_trip: 0 },
  };
  readonly #peers = new Map<string, SampledPeer>();
  #roundTrips = 0;
  #rule: SpringRelaxation;
  #coordinate: Coordinate;
  #published: Coordinate;

  /**
   * `random` gives numbers from 0 to below 1. `saved` is the coordinate of an earlier run; an invalid one is counted and
   * ignored.
   */
  constructor(private readonly random: () => number, saved?: Coordinate) {
    this.#rule = new SpringRelaxation(this.random);
    const isSaved = saved !== undefined && this.admits(saved);
    this.#coordinate = this.#published = isSaved ? saved : origin();
  }

  /** The working coordinate, which moves with every sample. Peers use it for their own samples. */
  get coordinate(): Coordinate {
    return this.#coordinate;
  }

  /**
   * The stable coordinate, used for estimates. It stays the same object until the node has moved significantly (Ledlie,
   * section 4.2).
   */
  get published(): Coordinate {
    return this.#published;
  }

  /** Whether a coordinate is valid. An invalid one is counted. */
  admits(coordinate: Coordinate): boolean {
    const flaw = flawOf(coordinate);
    if (flaw !== undefined) this.stats.rejected[flaw]++;
    return flaw === undefined;
  }

  /**
   * Updates the coordinate from a round trip to peer `id`, whose coordinate is `remote`. Returns false, and changes
   * nothing, if the sample is rejected.
   */
  observe(rttMs: number, remote: Coordinate, id: string): boolean {
    if (!this.admits(remote)) return false;
    const peer = this.#filter(rttMs, id, remote);
    if (peer === undefined) return false;
    peer.movedMs = movementMs(peer.coordinate, remote);
    peer.coordinate = remote;
    this.stats.samples++;
    const next = this.#rule.step(this.#coordinate, peer);
    pullToOrigin(next.vector);
    if (flawOf(next) === undefined) this.#coordinate = next;
    else this.#reset();
    if (this.#hasMoved()) {
      this.#published = this.#coordinate;
      this.stats.moves++;
    }
    return true;
  }

  /**
   * Records a round trip to a peer without a coordinate, without moving this node. Returns false if the round trip is
   * rejected.
   */
  measure(rttMs: number, id: string): boolean {
    return this.#filter(rttMs, id, origin()) !== undefined;
  }

  /** The number of round-trip samples that `observe` and `measure` have accepted. */
  get roundTrips(): number {
    return this.#roundTrips;
  }

  /** The filtered round trip to a peer; undefined if the peer is not remembered. */
  measuredMs(id: string): number | undefined {
    return this.#peers.get(id)?.rttMs;
  }

  /** The round trip to a node: the measured one if it is remembered, else the distance. */
  estimateMs(id: string, coordinate: Coordinate): number {
    return this.measuredMs(id) ?? distanceMs(this.#published, coordinate);
  }

  /** Of the `NEAR_PEERS` nearest of `nodes`, the one that was sampled longest ago. Random probes seldom meet near peers. */
  nearPeerAmong<T extends { readonly id: string; readonly coordinate: Coordinate }>(nodes: Iterable<T>): T | undefined {
    const near = nearestOf(nodes, NEAR_PEERS, ({ id, coordinate }) => this.estimateMs(id, coordinate));
    return nearestOf(near, 1, ({ id }) => this.#peers.get(id)?.sampledAt ?? 0)[0];
  }

  /**
   * Forgets a peer that has gone or has moved to another address. The peer's last sample still pulls on this node's
   * coordinate, but more weakly with each update.
   */
  forget(id: string): void {
    this.#peers.delete(id);
  }

  /**
   * Records a round trip and returns the peer; undefined if the round trip is rejected. A new peer starts at
   * `coordinate`.
   */
  #filter(rttMs: number, id: string, coordinate: Coordinate): SampledPeer | undefined {
    if (!(rttMs > 0 && rttMs <= RTT_MS_MAX)) return void this.stats.rejected.round_trip++;
    const peer = this.#peers.get(id) ?? this.#meet(id, coordinate);
    peer.filter(rttMs);
    peer.sampledAt = ++this.#roundTrips;
    return peer;
  }

  #meet(id: string, coordinate: Coordinate): SampledPeer {
    if (this.#peers.size >= PEERS_MAX) {
      // Evict at least a quarter of the peers, so that this scan is rare.
      const oldest = this.#roundTrips - Math.floor(PEERS_MAX * 3 / 4);
      for (const [other, { sampledAt }] of this.#peers) if (sampledAt <= oldest) this.#peers.delete(other);
    }
    const peer = new SampledPeer(coordinate);
    this.#peers.set(id, peer);
    return peer;
  }

  #hasMoved(): boolean {
    const { error } = this.#coordinate;
    const toleratedMs = Math.max(MOVEMENT_MS_MIN, DAMPING_SHARE * error * this.#rule.usualRttMs);
    if (movementMs(this.#published, this.#coordinate) >= toleratedMs) return true;
    const times = Math.max(error, ERROR_SMALL) / Math.max(this.#published.error, ERROR_SMALL);
    return times > ERROR_TIMES_MAX || times < 1 / ERROR_TIMES_MAX;
  }

  #reset(): void {
    this.stats.resets++;
    this.#peers.clear();
    this.#rule = new SpringRelaxation(this.random);
    this.#coordinate = origin();
  }
}

/** Pulls a vector `(distance / GRAVITY_MS)²` seconds toward the origin (Ledlie, section 7.2). */
export function pullToOrigin(vector: number[]): void {
  const kept = 1 - SECOND * magnitudeOf(vector) / (GRAVITY_MS * GRAVITY_MS);
  for (let axis = 0; axis < vector.length; axis++) vector[axis]! *= kept;
}
