import type { CatalogInstance, Coordinates } from "../../service/agent_api/mod.ts";
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import type { ClusterMember, GossipNode } from "../gossip/mod.ts";
import { type Coordinate, movementMs, Vivaldi } from "../../vivaldi/mod.ts";
import { CoordinateTable } from "./coordinate_table.ts";
import { CoordinateFile } from "./coordinate_file.ts";
import { ExtraPings } from "./extra_pings.ts";
import { RttEstimates, SHOWN_MS_MIN } from "./rtt_estimates.ts";
import { decodeSample, encodeSample, signStatement } from "./signed_coordinate.ts";

/**
 * The number of samples that a node needs before it publishes a coordinate or estimates, unless it restored a saved
 * coordinate.
 */
export const SAMPLES_MIN = 8;
/**
 * Multiplied by the number of live members, this gives the minimum pause between two coordinate broadcasts, or two
 * coordinate fetches, of one node.
 */
export const PAUSE_PER_MEMBER_MS = 250 * MS;
/**
 * Every node verifies and forwards every statement, and busy machines move coordinates all the time. So above `members`,
 * the pause after a broadcast or a fetch grows with the size once more, by up to `factorMax`.
 */
const LARGE = { members: 10, factorMax: 10 };
/**
 * The pause between coordinate broadcasts is also at least `share` of the time since the first sample, up to `maxMs`,
 * so that a noisy network becomes quiet. It is longer for a small coordinate change, which affects no caller's routing.
 */
const PAUSES = { large: { share: 0.1, maxMs: 30 * SECOND }, small: { share: 0.75, maxMs: 30 * MINUTE } };
/** When the coordinate is first saved to disk, and how often afterwards. Saves are rare, to spare SD cards. */
export const SAVE = { firstMs: 1 * MINUTE, againMs: 30 * MINUTE };

/** The report of a node whose network is off. */
export const NO_COORDINATES: Coordinates = {
  nodes: [],
  error: null,
  samples: 0,
  broadcasts: 0,
  resets: 0,
  rejected: { malformed: 0, signature: 0, dimension: 0, extent: 0, height: 0, error: 0, roundTrip: 0 },
};

/** The dependencies of `CoordinateManager`. */
export interface CoordinateManagerOptions {
  readonly gossip: Pick<
    GossipNode,
    "id" | "live" | "member" | "members" | "ping" | "answerPingsWith" | "tellCoordinate" | "isSignedBy"
  >;
  /** The file in which the coordinate is saved. */
  readonly path: string;
  /** Signs with the node's key. */
  sign(bytes: Uint8Array): Uint8Array;
  /** Fetches all the signed coordinates that `node` has. */
  fetch(node: string): Promise<Uint8Array[]>;
  /** Called when the round-trip estimate for a node has changed enough to notify callers. */
  onEstimate(node: string): void;
  log(line: string): void;
}

/**
 * Maintains this node's Vivaldi network coordinate and tracks the other nodes' coordinates, to estimate round trips.
 */
export class CoordinateManager {
  readonly #vivaldi: Vivaldi;
  readonly #table: CoordinateTable;
  readonly #file: CoordinateFile;
  readonly #pings: ExtraPings;
  readonly #shown = new RttEstimates();
  readonly #samplesMin: number;
  #firstSampleAtMs: number | undefined;
  #broadcasts = 0;
  /** When this node's coordinate was last broadcast. */
  #toldAtMs: number | undefined;
  #fetchAtMs = 0;
  #saveAtMs = performance.now() + SAVE.firstMs;
  /** `#told` is the coordinate that this node last broadcast, and `#saved` is the one that it last saved to disk. */
  #told: Coordinate | undefined;
  #saved: Coordinate;
  #isStopped = false;

  constructor(private readonly options: CoordinateManagerOptions) {
    const { gossip, path, log } = options;
    this.#file = new CoordinateFile(path, gossip.id, log);
    const restored = this.#file.read();
    const vivaldi = this.#vivaldi = new Vivaldi(Math.random, restored);
    this.#samplesMin = restored === undefined ? SAMPLES_MIN : 1;
    this.#saved = vivaldi.published;
    this.#table = new CoordinateTable({
      isLive: (node) => isLive(gossip.member(node)),
      admits: (coordinate) => vivaldi.admits(coordinate),
      isSignedBy: (node, bytes, signature) => gossip.isSignedBy(node, bytes, signature),
    });
    const others = () => this.#table.all().filter(({ id }) => id !== gossip.id);
    this.#pings = new ExtraPings(gossip, () => vivaldi.nearPeerAmong(others())?.id);
    this.#pings.hurry(gossip.live - 1);
    this.#answerPings();
  }

  /** Records a node's answer to a ping. `bytes` is its coordinate sample. */
  onRoundTrip(node: string, rttMs: number, bytes: Uint8Array | undefined): void {
    if (this.#isStopped) return;
    const sample = bytes && decodeSample(bytes);
    if (bytes !== undefined && sample === undefined) this.#table.rejected.malformed++;
    if (sample === undefined || !this.#vivaldi.admits(sample.coordinate)) return this.#measure(node, rttMs);
    if (!this.#observe(node, rttMs, sample.coordinate)) return;
    if (sample.version > this.#table.versionOf(node)) void this.#fetch(node);
    this.#pings.onSample(node);
  }

  /** Records a round-trip time measured by a call to a node's agent. */
  onCallTrip(node: string, rttMs: number): void {
    if (this.#isStopped) return;
    const statement = this.#table.of(node);
    if (statement === undefined) this.#measure(node, rttMs);
    else this.#observe(node, rttMs, statement.coordinate);
  }

  /**
   * Handles a broadcast coordinate. Ignores a broadcast that far exceeds its sender's rate limit; a later fetch catches
   * up.
   */
  onCoordinate(bytes: Uint8Array): void {
    this.#spread(bytes, this.#intervalMs / 2);
  }

  /** Handles another node joining, leaving or changing. */
  onMember(member: ClusterMember): void {
    if (!isLive(member)) return this.forget(member.id);
    if (!this.#isStopped && this.#vivaldi.measuredMs(member.id) === undefined) this.#pings.hurry(1);
  }

  forget(node: string): void {
    this.#vivaldi.forget(node);
    this.#table.forget(node);
    this.#shown.forget(node);
  }

  /** See `PeerApi.coordinates`. */
  statements(): Uint8Array[] {
    return this.#table.all().map(({ bytes }) => bytes);
  }

  /** Returns the instances with `CatalogInstance.rttMs` filled in. `region` is this node's region. */
  withEstimates(instances: readonly CatalogInstance[], region: string): CatalogInstance[] {
    for (const { nodeId } of instances) this.#estimate(nodeId);
    return this.#shown.addTo(instances, { id: this.options.gossip.id, region });
  }

  /** See `ClusterApi.coordinates`. */
  report(): Coordinates {
    const { samples, resets, rejected: { round_trip: roundTrip, ...flaws } } = this.#vivaldi.stats;
    const nodes = this.#table.all().flatMap(({ id, coordinate }) => {
      const member = this.options.gossip.member(id);
      const measuredMs = this.#vivaldi.measuredMs(id) ?? null;
      return member ? [{ node: member.record.name, nodeId: id, isSelf: member.isSelf, coordinate, measuredMs }] : [];
    });
    return {
      nodes: nodes.sort((a, b) => a.node < b.node ? -1 : 1),
      error: samples === 0 ? null : this.#vivaldi.coordinate.error,
      samples,
      broadcasts: this.#broadcasts,
      resets,
      rejected: { ...this.#table.rejected, ...flaws, roundTrip },
    };
  }

  /** Saves the coordinate. Nothing is sampled or published afterwards. */
  stop(): void {
    this.#isStopped = true;
    this.#pings.stop();
    this.#save();
  }

  /** The least time between two broadcasts of a node, and between two fetches. */
  get #intervalMs(): number {
    return this.options.gossip.live * PAUSE_PER_MEMBER_MS;
  }

  /** `#intervalMs`, lengthened for a large cluster. */
  get #repeatMs(): number {
    return this.#intervalMs * Math.min(Math.max(this.options.gossip.live / LARGE.members, 1), LARGE.factorMax);
  }

  #measure(node: string, rttMs: number): void {
    if (this.#vivaldi.measure(rttMs, node) && this.#estimate(node)) this.options.onEstimate(node);
  }

  #observe(node: string, rttMs: number, coordinate: Coordinate): boolean {
    if (!this.#vivaldi.observe(rttMs, coordinate, node)) return false;
    const nowMs = performance.now();
    this.#publishIfDue(nowMs);
    this.#answerPings();
    if (nowMs >= this.#saveAtMs) this.#save();
    if (this.#estimate(node)) this.options.onEstimate(node);
    return true;
  }

  #answerPings(): void {
    const { gossip } = this.options;
    const version = this.#table.versionOf(gossip.id);
    gossip.answerPingsWith(encodeSample({ version, coordinate: this.#vivaldi.coordinate }));
  }

  #publishIfDue(nowMs: number): void {
    const { gossip, sign } = this.options;
    const { published: coordinate, stats } = this.#vivaldi;
    this.#firstSampleAtMs ??= nowMs;
    if (coordinate === this.#told || stats.samples < this.#samplesMin) return;
    // Add jitter, so that nodes that started together do not broadcast together.
    this.#toldAtMs ??= nowMs - Math.random() * this.#intervalMs;
    const isSmall = this.#told !== undefined && movementMs(this.#told, coordinate) < SHOWN_MS_MIN;
    const { share, maxMs } = isSmall ? PAUSES.small : PAUSES.large;
    const grownMs = Math.min(share * (nowMs - this.#firstSampleAtMs), maxMs);
    const pauseMs = this.#told === undefined ? this.#intervalMs : Math.max(this.#repeatMs, grownMs);
    if (nowMs - this.#toldAtMs < pauseMs) return;
    this.#toldAtMs = nowMs;
    this.#broadcasts++;
    const version = Math.max(Date.now(), this.#table.versionOf(gossip.id) + 1);
    this.#spread(signStatement(gossip.id, { version, coordinate }, sign), 0);
    this.#told = coordinate;
  }

  #spread(bytes: Uint8Array, pauseMs: number): void {
    const node = this.#table.takeBroadcast(bytes, performance.now(), pauseMs)?.id;
    if (node === undefined) return;
    this.#onStatement(node);
    this.options.gossip.tellCoordinate(node, bytes);
  }

  #onStatement(node: string): void {
    // If another node has sent a coordinate that this node published before a restart, broadcast the current coordinate
    // again.
    if (node === this.options.gossip.id) this.#told = undefined;
    else if (this.#estimate(node)) this.options.onEstimate(node);
  }

  async #fetch(node: string): Promise<void> {
    if (performance.now() < this.#fetchAtMs) return;
    this.#fetchAtMs = Infinity;
    // After a failure, the next sample with a newer version tries again.
    const statements = await this.options.fetch(node).catch(() => []);
    this.#fetchAtMs = performance.now() + (statements.length === 0 ? this.#intervalMs : this.#repeatMs);
    if (this.#isStopped) return;
    for (const { id } of this.#table.takeFetched(statements)) this.#onStatement(id);
  }

  /** Updates the round-trip estimate for a node. Returns whether callers should be notified soon. */
  #estimate(node: string): boolean {
    const { gossip } = this.options, vivaldi = this.#vivaldi;
    if (node === gossip.id || vivaldi.roundTrips < this.#samplesMin) return false;
    const statement = this.#table.of(node);
    if (statement !== undefined && vivaldi.stats.samples >= this.#samplesMin) {
      return this.#shown.update(node, vivaldi.estimateMs(node, statement.coordinate));
    }
    const measuredMs = vivaldi.measuredMs(node);
    return measuredMs !== undefined && isLive(gossip.member(node)) && this.#shown.update(node, measuredMs);
  }

  #save(): void {
    const { published } = this.#vivaldi;
    if (published === this.#saved) return;
    this.#saved = published;
    this.#saveAtMs = performance.now() + SAVE.againMs;
    this.#file.write(published);
  }
}

function isLive(member: ClusterMember | undefined): boolean {
  return member?.state === "alive" || member?.state === "suspect";
}
