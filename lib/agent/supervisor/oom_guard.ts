import { MIB, SECOND } from "../../base/mod.ts";
import { headroomIn, outOfMemoryKills, tightestMemory } from "../../host/sys/mod.ts";
import type { ExitStatus } from "../core/mod.ts";

/** The memory that a starting worker may need, including the garbage from loading the service's code. */
const START_BYTES = 24 * MIB;
/** The memory reserved for the agent, commands and running instances. */
const SPARE_BYTES = 24 * MIB;
/** How often unexplained OOM kills are discarded. A worker's exit is noticed much sooner. */
const POLL_MS = 5 * SECOND;

/**
 * Prevents starts when memory is so short that the kernel would kill one process after another, and recognizes
 * OOM-killed workers.
 */
export class OomGuard {
  #kills: number;
  /** The number of recent OOM kills that have not been attributed to a worker yet. */
  #unclaimed = 0;
  #polledAtMs = performance.now();

  /** `root` is the folder that contains /proc and /sys. */
  constructor(private readonly root?: string) {
    this.#kills = outOfMemoryKills(root);
  }

  /** Returns how many workers can start at once in the free memory. */
  startHeadroom(): number {
    return Math.floor((headroomIn(tightestMemory()) - SPARE_BYTES) / START_BYTES);
  }

  /** Throws if there is too little memory for one more worker. */
  assertHeadroom(): void {
    if (this.startHeadroom() > 0) return;
    const { bytes, availableBytes } = tightestMemory();
    const [available, all] = [availableBytes, bytes].map((amount) => Math.floor(amount / MIB));
    throw new Error(`memory is short: ${available} of ${all} MiB are left`);
  }

  /** Discards old unattributed OOM kills, which hit other programs. Call it regularly. */
  poll(): void {
    if (performance.now() - this.#polledAtMs < POLL_MS) return;
    this.#unclaimed = this.#count();
  }

  /**
   * Whether the machine's lack of memory has ended a process. Each kill is attributed to only one exit. The kernel also
   * counts a kill at a worker's own limit, so the limiter's verdict in `isOutOfMemory` takes precedence.
   */
  hasEnded({ signal, isOutOfMemory }: ExitStatus): boolean {
    this.#unclaimed += this.#count();
    const isCounted = signal === "SIGKILL" && this.#unclaimed > 0;
    if (isCounted) this.#unclaimed--;
    return isOutOfMemory ?? isCounted;
  }

  /** Returns the number of OOM kills since the last poll. */
  #count(): number {
    const before = this.#kills;
    this.#kills = outOfMemoryKills(this.root);
    this.#polledAtMs = performance.now();
    // The kernel's counter restarts when the agent moves into its own cgroup, so the difference may be negative.
    return Math.max(0, this.#kills - before);
  }
}
