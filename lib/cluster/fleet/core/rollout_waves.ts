import { SECOND } from "../../../base/mod.ts";

/** A live node that says nothing about a change for this long is skipped. */
export const SILENCE_MS_MAX = 60 * SECOND;

/** How far a node is with a change: it has said nothing of it, is at work, or needs no more waiting for. */
export type WaveProgress = "unheard" | "busy" | "over";

/**
 * Takes a change through the nodes in waves of 1, 2, 4, and so on. Each node follows the reports by itself, and begins when
 * all waves before its own are over.
 */
export class RolloutWaves {
  /** Nodes that were skipped for their silence. */
  readonly silent = new Set<string>();
  /** When a node's silence has lasted too long. */
  nextAtMs = Infinity;
  #change = "";
  /** Since when each node whose turn it is has been waited for. */
  readonly #awaited = new Map<string, number>();
  #begun = new Set<string>();
  #isOver = false;

  /** Whether all waves are over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether a node's wave has begun. */
  hasBegun(node: string): boolean {
    return this.#begun.has(node);
  }

  /** Checks how far the change with this name has come among `nodes`, which are in the order of placement. */
  follow(change: string, nodes: readonly string[], progressOf: (node: string) => WaveProgress, nowMs: number): void {
    if (change !== this.#change) {
      this.#change = change;
      this.silent.clear();
      this.#awaited.clear();
    }
    this.nextAtMs = Infinity;
    let end = 0;
    this.#isOver = true;
    while (this.#isOver && end < nodes.length) {
      const wave = nodes.slice(end, 2 * end + 1);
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
    const sinceMs = this.#awaited.get(node) ?? nowMs;
    this.#awaited.set(node, sinceMs);
    if (nowMs >= sinceMs + SILENCE_MS_MAX) this.silent.add(node);
    else this.nextAtMs = Math.min(this.nextAtMs, sinceMs + SILENCE_MS_MAX);
    return this.silent.has(node);
  }
}
