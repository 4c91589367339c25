import { MINUTE } from "../../base/mod.ts";
import { CLOCK_TOLERANCE_MS, type NodeId } from "../../net/identity/mod.ts";

/**
 * How long a clock skew warning lasts after the last skewed datagram. An isolated node dials its seeds every 30
 * seconds.
 */
export const SKEW_TOLD_MS = 2 * MINUTE;

/** A node whose datagrams are ignored, since its clock and this one's differ by more than is tolerated. */
export interface ClockSkew {
  readonly node: NodeId;
  /** HOST:PORT where its datagrams come from. */
  readonly from: string;
  /** By how much its clock is ahead of this one's, in milliseconds; negative where it is behind. */
  readonly aheadMs: number;
}

interface Noted extends Omit<ClockSkew, "aheadMs"> {
  /** The other node's clock minus this node's monotonic clock. */
  readonly originMs: number;
  readonly atMs: number;
}

/**
 * Remembers the last node ignored for clock skew, until one of its datagrams is accepted or this node's clock is
 * corrected.
 */
export class ClockSkewWarning {
  #last: Noted | undefined;

  note(node: NodeId, from: string, clockMs: number, steadyMs: number): void {
    this.#last = { node, from, originMs: clockMs - steadyMs, atMs: steadyMs };
  }

  /** Clears the warning about `node`, because one of its datagrams was accepted. */
  heard(node: NodeId): void {
    if (this.#last?.node === node) this.#last = undefined;
  }

  /**
   * Returns the skew to warn about, if any. The warning does not expire while this node is alone: the others ignore it,
   * so it may receive nothing more.
   */
  current(wallMs: number, steadyMs: number, isAlone: boolean): ClockSkew | undefined {
    if (this.#last === undefined || (!isAlone && steadyMs - this.#last.atMs > SKEW_TOLD_MS)) return undefined;
    const { node, from, originMs } = this.#last;
    const aheadMs = originMs + steadyMs - wallMs;
    return Math.abs(aheadMs) > CLOCK_TOLERANCE_MS ? { node, from, aheadMs } : undefined;
  }
}
