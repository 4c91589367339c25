import { MS } from "../../../lib/base/mod.ts";
import type { LogLine } from "../../../lib/host/logs/mod.ts";

/**
 * How long a line is buffered so that earlier lines from other nodes can arrive. Nodes read their files every 100 ms.
 */
export const HOLD_MS = 300 * MS;

/** A line, and the name of the node that logged it. */
export type NodeLine = LogLine & { readonly node: string };

/** Orders lines by their times. The lines of one instance keep their order, also if its clock goes back. */
export class LineOrder {
  readonly #held: { line: NodeLine; rank: number; dueMs: number }[] = [];
  readonly #ranks = new Map<string, number>();

  get size(): number {
    return this.#held.length;
  }

  /** Buffers a line that arrives at `nowMs`. */
  add(line: NodeLine, nowMs = 0): void {
    const key = `${line.node}/${line.instance}`;
    const rank = Math.max(line.time.getTime(), this.#ranks.get(key) ?? 0);
    this.#ranks.set(key, rank);
    this.#held.push({ line, rank, dueMs: nowMs + HOLD_MS });
  }

  /**
   * Removes and returns the lines that were buffered long enough, and all earlier lines. By default that is every line.
   */
  take(nowMs = Infinity): NodeLine[] {
    this.#held.sort((one, other) => one.rank - other.rank);
    const due = this.#held.splice(0, this.#held.findLastIndex(({ dueMs }) => dueMs <= nowMs) + 1);
    if (this.#held.length === 0) this.#ranks.clear();
    return due.map(({ line }) => line);
  }
}
