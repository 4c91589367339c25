import { answerWithin, MS, SECOND } from "../../base/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { isAgentAway } from "./agent_connection.ts";

/** How long the worker of a sole copy waits for the agent before it goes on alone. */
export const PATIENCE_MS: number = 500 * MS;
/**
 * How long a worker may block while it waits for its writes to be replicated. It allows for a slow copy to leave the
 * in-sync set. A worker that blocks much longer misses its heartbeats and its lease.
 */
const BLOCKING_MS_MAX = 3 * SECOND;
const ALONE: WriteCoverage = { hasFollowers: false, uncovered: null };

/** The dependencies of `WriteConfirmer`. */
export interface ConfirmerPorts {
  /** Has the agent sync all copies. `sync` waits for an absent agent. */
  readonly agent: { sync(): Promise<WriteCoverage>; syncBlocking(timeoutMs: number): WriteCoverage };
  /** Syncs this node's copy alone. */
  readonly disk: { sync(): Promise<void>; syncBlocking(): void };
  /** See `PermitFile.isSoleCopy`. */
  isSoleCopy(): boolean;
}

/** Confirms a worker's writes through the agent, or on its own disk if the agent is late and no other copy counts. */
export class WriteConfirmer {
  /** The number of unanswered requests for which the worker has stopped waiting. */
  #lateRequests = 0;

  constructor(private readonly ports: ConfirmerPorts) {}

  /** Resolves when all copies that count have the writes from before this call. */
  async sync(): Promise<WriteCoverage> {
    const { agent, disk } = this.ports;
    const coverage = await this.unlessLate(() => agent.sync());
    if (coverage !== "late") return coverage;
    await disk.sync();
    return ALONE;
  }

  /** Like `sync`, but blocks. */
  syncBlocking(): WriteCoverage {
    const { agent, disk, isSoleCopy } = this.ports;
    if (!isSoleCopy()) return agent.syncBlocking(BLOCKING_MS_MAX);
    try {
      if (this.#lateRequests === 0) return agent.syncBlocking(PATIENCE_MS);
    } catch (error) {
      if (!isAgentAway(error)) throw error;
      void this.#countAsLate(agent.sync());
    }
    disk.syncBlocking();
    return ALONE;
  }

  /**
   * Makes a request to the agent. For a sole copy, it resolves to "late" after `PATIENCE_MS`. Until the agent has answered
   * that request, later ones are "late" at once, and are not made.
   */
  async unlessLate<T>(request: () => Promise<T>): Promise<T | "late"> {
    if (this.#lateRequests > 0 && this.ports.isSoleCopy()) return "late";
    const answer = request();
    const outcome = await answerWithin(answer, PATIENCE_MS, () => "late" as const);
    if (outcome !== "late" || !this.ports.isSoleCopy()) return await answer;
    void this.#countAsLate(answer);
    return "late";
  }

  /** No output depends on a late answer. If it is a refusal, the next request gets one too. */
  async #countAsLate(answer: Promise<unknown>): Promise<void> {
    this.#lateRequests++;
    await Promise.allSettled([answer]);
    this.#lateRequests--;
  }
}
