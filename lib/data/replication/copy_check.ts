import { DAY, SECOND } from "../../base/mod.ts";
import type { Follower } from "./follower.ts";
import type { ReplicaPorts } from "./ports.ts";

const ROUTINE_MS = 1 * DAY;
/** For how long an early check counts for a takeover. It outlasts a lease. */
const EARLY_VALID_MS = 30 * SECOND;

/**
 * Decides when a follower verifies its files: daily, and before a takeover. Placement may choose the next owner only when
 * the lease has expired, so each follower begins an *early* check as soon as its owner falls silent, or when its
 * agent starts and hears no owner.
 */
export class CopyCheck {
  #checkedAtMs: number;
  /** The silence in which the last early check ran, and until when it counts. */
  #early: { readonly silentSinceMs: number; validUntilMs: number } | undefined;

  constructor(private readonly ports: Pick<ReplicaPorts, "disk" | "clock">, private readonly follower: Follower) {
    this.#checkedAtMs = ports.clock.steadyMs();
  }

  run(occasion: "daily" | "silent owner" | "takeover"): Promise<void> {
    if (occasion === "daily") return this.#runIfDue();
    return occasion === "takeover" ? this.#runForTakeover() : this.#runEarly();
  }

  async #runIfDue(): Promise<void> {
    if (this.ports.clock.steadyMs() - this.#checkedAtMs > ROUTINE_MS) {
      // A takeover waits for this check too.
      await this.ports.disk.verify(false, () => Number.isFinite(this.follower.silentSinceMs) ? "urgent" : "thorough");
      this.#checkedAtMs = this.ports.clock.steadyMs();
    }
  }

  /** Runs once in each silence of the owner, and ends when an owner is heard. */
  async #runEarly(): Promise<void> {
    const { follower, follower: { silentSinceMs }, ports: { disk, clock } } = this;
    if (silentSinceMs === undefined || silentSinceMs === this.#early?.silentSinceMs) return;
    const early = this.#early = { silentSinceMs, validUntilMs: -Infinity };
    await disk.verify(true, () => follower.silentSinceMs === silentSinceMs ? "urgent" : "cancelled");
    early.validUntilMs = clock.steadyMs() + EARLY_VALID_MS;
  }

  async #runForTakeover(): Promise<void> {
    const early = this.#early?.silentSinceMs === this.follower.silentSinceMs ? this.#early : undefined;
    if (early !== undefined && this.ports.clock.steadyMs() <= early.validUntilMs) return;
    await this.ports.disk.verify(true, () => this.follower.isInSync ? "thorough" : "urgent");
  }
}
