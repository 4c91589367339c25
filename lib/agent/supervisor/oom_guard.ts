import { MIB, SECOND } from "../../base/mod.ts";
import { headroomIn, outOfMemoryKills, tightestMemory } from "../../host/sys/mod.ts";
import type { ExitStatus } from "../core/mod.ts";

/** What a worker may take until it is up: it loads the service's code, and collects what that left behind later. */
const START_BYTES = 24 * MIB;
/** What is left to the agent, to commands, and to what runs already. */
const SPARE_BYTES = 24 * MIB;
/** The end of a worker is noticed much sooner. */
const POLL_MS = 5 * SECOND;

/**
 * Keeps workers from being started into a want of memory, in which the kernel would end one process after the other, and
 * knows whom it has ended.
 */
export class OomGuard {
  #kills: number;
  /** Processes that the kernel has ended lately, and of which nobody has asked yet. */
  #unclaimed = 0;
  #polledAtMs = performance.now();

  /** `root` is the folder in which /proc and /sys lie. */
  constructor(private readonly root?: string) {
    this.#kills = outOfMemoryKills(root);
  }

  /** How many workers have headroom to start beside each other. */
  startHeadroom(): number {
    return Math.floor((headroomIn(tightestMemory()) - SPARE_BYTES) / START_BYTES);
  }

  /** Throws what is missing for one more worker. */
  assertHeadroom(): void {
    if (this.startHeadroom() > 0) return;
    const { bytes, availableBytes } = tightestMemory();
    const [available, all] = [availableBytes, bytes].map((amount) => Math.floor(amount / MIB));
    throw new Error(`memory is short: ${available} of ${all} MiB are left`);
  }

  /** To be called now and then: what the kernel ended before was another program's process. */
  poll(): void {
    if (performance.now() - this.#polledAtMs < POLL_MS) return;
    this.#unclaimed = this.#count();
  }

  /** Whether the kernel has ended a process for want of memory. Each is claimed once. */
  hasEnded({ signal }: ExitStatus): boolean {
    this.#unclaimed += this.#count();
    if (signal !== "SIGKILL" || this.#unclaimed === 0) return false;
    this.#unclaimed--;
    return true;
  }

  /** How many processes the kernel has ended since the last poll. */
  #count(): number {
    const before = this.#kills;
    this.#kills = outOfMemoryKills(this.root);
    this.#polledAtMs = performance.now();
    // The count begins anew when the agent moves into a control group of its own.
    return Math.max(0, this.#kills - before);
  }
}
