import { pathTimeoutMs, SECOND } from "../../base/mod.ts";

/** How long a roll-out waits for a live, near node to report on a change before it skips that node. */
export const SILENCE_MS_MAX = 60 * SECOND;

/** Returns `SILENCE_MS_MAX` for a node at this round trip. The change and the report may each need a new connection. */
export function silenceMsAt(rttMs: number | undefined): number {
  return pathTimeoutMs(SILENCE_MS_MAX, "conversation", rttMs);
}

/**
 * A node's progress with a change: it has not reported yet, is applying the change, or need not be waited for any
 * longer.
 */
export type WaveProgress = "unheard" | "busy" | "over";

/**
 * Rolls a change out to the nodes in waves of 1, 2, 4, and so on. Each node tracks the reports itself, and starts when
 * all earlier waves have finished.
 */
export class RolloutWaves {
  /** Nodes that were skipped for their silence. */
  readonly silent = new Set<string>();
  /** The next time at which the wait for a silent node times out. */
  nextAtMs = Infinity;
  #change = "";
  /** When the wait began for each node whose wave has started. */
  readonly #awaited = new Map<string, number>();
  #begun = new Set<string>();
  #isOver = false;

  /** `silenceMsOf` returns how long a node may stay silent. */
  constructor(private readonly silenceMsOf: (node: string) => number = () => SILENCE_MS_MAX) {}

  /** Whether all waves are over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether a node's wave has begun. */
  hasBegun(node: string): boolean {
    return this.#begun.has(node);
  }

  /** Updates the waves from each node's progress with `change`. `nodes` are in placement order. */
  follow(
    change: string,
    nodes: readonly string[],
    progressOf: (node: string) => WaveProgress,
    nowMs: number,
    firstWaveSize: number = 1,
  ): void {
    if (change !== this.#change) {
      this.#change = change;
      this.silent.clear();
      this.#awaited.clear();
    }
    this.nextAtMs = Infinity;
    let end = 0;
    this.#isOver = true;
    while (this.#isOver && end < nodes.length) {
      const wave = nodes.slice(end, 2 * end + firstWaveSize);
      end += wave.length;
      for (const node of wave) if (!this.#isPast(node, progressOf(node), nowMs)) this.#isOver = false;
    }
    this.#begun = new Set(nodes.slice(0, end));
  }

  #isPast(node: string, progress: WaveProgress, nowMs: number): boolean {
    if (progress !== "unheard") {
      this.#awaited.delete(node);
      this.silent.delete(node);
      return progress === "over";
    }
    const endMs = this.#awaited.getOrInsert(node, nowMs) + this.silenceMsOf(node);
    if (nowMs >= endMs) this.silent.add(node);
    else this.nextAtMs = Math.min(this.nextAtMs, endMs);
    return this.silent.has(node);
  }
}
