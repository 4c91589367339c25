import { MS } from "../../base/mod.ts";

/** Two nodes switch from QUIC to TLS if their round trip is below this. They keep TLS while it is below `FAR_MS`. */
export const NEAR_MS = 5 * MS;
export const FAR_MS = 10 * MS;
/** The number of samples whose minimum is used as the round-trip time. Load can only inflate a sample. */
export const TRIPS_KEPT = 8;
/**
 * A lost ping is remembered for this many answered pings. A path with 1 % loss each way has five losses in that window.
 */
export const LOSS_MEMORY_ANSWERS = 256;
/**
 * The number of recently lost pings at which a node switches from TLS back to QUIC. A single loss may be just a restart
 * of the other agent.
 */
export const LOSSES_MIN = 2;
/**
 * If the answer after a missed ping takes this long, the node is busy and the missed ping counts as late, not lost. No
 * preset has a shorter ping timeout.
 */
const LATE_MS = 100 * MS;

/** The recent pings of one node, and the transport that follows from them. */
export interface PathRecord {
  readonly transport: "quic" | "tls";
  /** The latest round trips. */
  readonly tripsMs: readonly number[];
  /** For each recently lost ping, the number of pings answered since. */
  readonly lossAges: readonly number[];
  /** Whether the latest ping was not answered. */
  readonly isSilent: boolean;
}

/** The path to a node that has not answered a ping yet. */
export const UNKNOWN_PATH: PathRecord = { transport: "quic", tripsMs: [], lossAges: [], isSilent: false };

/**
 * Returns `path` updated with one ping; `rttMs` is undefined if the ping was not answered. Consecutive unanswered pings
 * count as one loss, since an outage reveals little about a path's loss rate.
 * `docs/internals/decisions/0113-near-nodes-call-over-tls.md` has the reasons for the rule.
 */
export function afterPing(path: PathRecord, rttMs: number | undefined): PathRecord {
  if (rttMs === undefined) return { ...path, isSilent: true };
  const tripsMs = [...path.tripsMs, rttMs].slice(-TRIPS_KEPT);
  const wasLost = path.isSilent && rttMs < LATE_MS;
  const lossAges = [...path.lossAges, ...wasLost ? [0] : []]
    .map((age) => age + 1).filter((age) => age <= LOSS_MEMORY_ANSWERS).slice(-LOSSES_MIN);
  const tripMs = Math.min(...tripsMs);
  // Hysteresis: switching to TLS needs a better path than keeping TLS does, so a borderline path does not flap.
  const isTlsFaster = path.transport === "tls"
    ? tripMs < FAR_MS && lossAges.length < LOSSES_MIN
    : tripMs < NEAR_MS && lossAges.length === 0;
  return { transport: isTlsFaster ? "tls" : "quic", tripsMs, lossAges, isSilent: false };
}

/** Tracks whether QUIC or TLS is the faster transport to each other node. */
export class TransportSelector {
  readonly #paths = new Map<string, PathRecord>();

  /** `onChange` is called when the preferred transport to a node changes. */
  constructor(private readonly onChange: (node: string) => void) {}

  isTlsFaster(node: string): boolean {
    return this.#paths.get(node)?.transport === "tls";
  }

  /**
   * Whether large transfers should take TLS, although calls take QUIC. The runtime's QUIC needs most of a slow core for
   * 100 Mbit/s, and loses packets whenever its receiver is busy. It still wins on a path that loses packets.
   */
  isTlsFasterForBulk(node: string): boolean {
    return !this.isTlsFaster(node) && !this.losesPackets(node);
  }

  losesPackets(node: string): boolean {
    return (this.#paths.get(node) ?? UNKNOWN_PATH).lossAges.length >= LOSSES_MIN;
  }

  /**
   * Records a ping's result with `afterPing`. Pings before a node's first answer are ignored, since the node may have
   * been starting.
   */
  onPing(node: string, rttMs: number | undefined): void {
    const before = this.#paths.get(node) ?? UNKNOWN_PATH;
    if (before === UNKNOWN_PATH && rttMs === undefined) return;
    const path = afterPing(before, rttMs);
    this.#paths.set(node, path);
    if (path.transport !== before.transport) this.onChange(node);
  }

  /** Drops the ping history of a node that has failed or left. */
  forget(node: string): void {
    this.#paths.delete(node);
  }
}
