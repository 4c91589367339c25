import { setBounded } from "./bounded_map_insert.ts";

/** The estimate is the minimum of so many samples. Load only inflates a sample, so one fast answer proves a near peer. */
const SAMPLES_KEPT = 4;

/** The measured round trips to a bounded number of peers. */
export class RoundTripTable {
  readonly #samplesMs = new Map<string, readonly number[]>();
  /** The peers whose next sample replaces the earlier ones. */
  readonly #outdated = new WeakSet<readonly number[]>();

  /** Beyond `peersMax`, the peer with the oldest measurement is forgotten. */
  constructor(private readonly peersMax: number) {}

  /** The round trip to a peer; undefined if it was never measured. */
  of(peer: string): number | undefined {
    const samplesMs = this.#samplesMs.get(peer);
    return samplesMs && Math.min(...samplesMs);
  }

  note(peer: string, rttMs: number): void {
    const before = this.#samplesMs.get(peer) ?? [];
    const kept = this.#outdated.has(before) ? [] : before.slice(1 - SAMPLES_KEPT);
    setBounded(this.#samplesMs, peer, [...kept, rttMs], this.peersMax);
  }

  /** Keeps a peer's estimate only until its next sample, because the peer may come back over another path. */
  outdate(peer: string): void {
    const samplesMs = this.#samplesMs.get(peer);
    if (samplesMs !== undefined) this.#outdated.add(samplesMs);
  }

  forget(peer: string): void {
    this.#samplesMs.delete(peer);
  }
}
