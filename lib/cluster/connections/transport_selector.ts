import { MS } from "../../base/mod.ts";

/** A pair of nodes with a shorter round trip takes TLS. It stays with TLS below `FAR_MS`. */
export const NEAR_MS = 5 * MS;
export const FAR_MS = 10 * MS;
/** The round trip is the least of so many: a busy machine delays some answers, and speeds up none. */
export const TRIPS_KEPT = 8;
/** A loss is remembered for so many answers. A path that loses 1 % each way has five losses among them. */
export const LOSS_MEMORY_ANSWERS = 256;
/** So many remembered losses end the use of TLS. A single one may be a restart of the other agent. */
export const LOSSES_MIN = 2;
/** So slow an answer after a silence comes from a busy node: the ping was late, not lost. No preset gives up on a ping sooner. */
const LATE_MS = 100 * MS;

/** The recent pings of one node, and the transport that follows from them. */
export interface PathRecord {
  readonly transport: "quic" | "tls";
  /** The latest round trips. */
  readonly tripsMs: readonly number[];
  /** For each of the latest losses, the number of answers since. */
  readonly lossAges: readonly number[];
  /** Whether the latest ping was not answered. */
  readonly isSilent: boolean;
}

/** The path to a node that has not answered a ping yet. */
export const UNKNOWN_PATH: PathRecord = { transport: "quic", tripsMs: [], lossAges: [], isSilent: false };

/**
 * The record after one more ping; `rttMs` is undefined if it was not answered. Unanswered pings in a row are one loss, since an outage
 * says little of a path. `docs/internals/decisions/0113-near-nodes-call-over-tls.md` has the measurements behind the rule.
 */
export function afterPing(path: PathRecord, rttMs: number | undefined): PathRecord {
  if (rttMs === undefined) return { ...path, isSilent: true };
  const tripsMs = [...path.tripsMs, rttMs].slice(-TRIPS_KEPT);
  const wasLost = path.isSilent && rttMs < LATE_MS;
  const lossAges = [...path.lossAges, ...wasLost ? [0] : []]
    .map((age) => age + 1).filter((age) => age <= LOSS_MEMORY_ANSWERS).slice(-LOSSES_MIN);
  const tripMs = Math.min(...tripsMs);
  // It takes more to get to TLS than to stay there, so a path at a limit does not flap.
  const isTlsFaster = path.transport === "tls"
    ? tripMs < FAR_MS && lossAges.length < LOSSES_MIN
    : tripMs < NEAR_MS && lossAges.length === 0;
  return { transport: isTlsFaster ? "tls" : "quic", tripsMs, lossAges, isSilent: false };
}

/** The faster transport to each other node. */
export class TransportSelector {
  readonly #paths = new Map<string, PathRecord>();

  /** `onChange` hears of a node whose transport is another one now. */
  constructor(private readonly onChange: (node: string) => void) {}

  isTlsFaster(node: string): boolean {
    return this.#paths.get(node)?.transport === "tls";
  }

  /** See `afterPing`. Pings before a node's first answer do not count: it may have been starting. */
  onPing(node: string, rttMs: number | undefined): void {
    const before = this.#paths.get(node) ?? UNKNOWN_PATH;
    if (before === UNKNOWN_PATH && rttMs === undefined) return;
    const path = afterPing(before, rttMs);
    this.#paths.set(node, path);
    if (path.transport !== before.transport) this.onChange(node);
  }

  /** The node has failed or left. */
  forget(node: string): void {
    this.#paths.delete(node);
  }
}
