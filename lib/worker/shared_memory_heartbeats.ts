import { HEARTBEAT_PAGE_BYTES, HeartbeatPage, type InstanceLoad } from "../service/agent_api/mod.ts";
import { CellError, MS } from "../base/mod.ts";
import { createMemfd, type SharedMemory } from "../host/sys/mod.ts";

/** The name of the heartbeats' shared memory, as shown in `/proc`. */
const LABEL = "cell-heartbeats";
/**
 * The maximum event-loop lag of an idle heartbeat. With more, the heartbeat is sent as a call instead of through shared
 * memory.
 */
const IDLE_LAG_MS_MAX = 100 * MS;

/** Writes unchanged heartbeats to a shared `HeartbeatPage`, which successive agents read. */
export class SharedMemoryHeartbeats {
  #memory: SharedMemory | undefined;
  #page: HeartbeatPage | undefined;
  /** The load in the last heartbeat call that the current agent has answered. */
  #told: InstanceLoad | undefined;
  #isRefused = false;

  /**
   * Writes a heartbeat into the shared-memory page. Returns false if the worker must send it as a call instead, because
   * the load has changed or no agent reads the page.
   */
  write(load: InstanceLoad): boolean {
    if (this.#page?.isRead !== true || !this.#isAsTold(load)) return false;
    this.#page.write({ load, writtenAtMs: Date.now() });
    return true;
  }

  /**
   * Handles the answer to a heartbeat. If the load was unchanged, calls `offer` to ask the agent to read the page from
   * now on.
   */
  async onAnswered(load: InstanceLoad, offer: (fd: number) => Promise<unknown>): Promise<void> {
    const isAsTold = this.#isAsTold(load);
    this.#told = load;
    if (!isAsTold || this.#isRefused || process.platform !== "linux") return;
    try {
      const { handle } = this.#memory ??= createMemfd(HEARTBEAT_PAGE_BYTES, LABEL);
      this.#memory.allocate(0, HEARTBEAT_PAGE_BYTES);
      this.#page ??= new HeartbeatPage(this.#memory.buffer);
      if ("fd" in handle) await offer(handle.fd);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      // The agent or the kernel refuses the page: heartbeats stay calls.
      this.#isRefused = true;
    }
  }

  /** Returns to heartbeat calls, because the agent was replaced or has forgotten this worker. */
  reset(): void {
    if (this.#page !== undefined) this.#page.isRead = false;
    this.#told = undefined;
    this.#isRefused = false;
  }

  /** Frees the page after the last heartbeat. */
  release(): void {
    this.#memory?.release();
  }

  #isAsTold(load: InstanceLoad): boolean {
    const told = this.#told;
    return told !== undefined && isIdle(told) && isIdle(load) && load.calls === told.calls &&
      load.errors === told.errors;
  }
}

function isIdle({ inFlight, callsPerSecond, eventLoopLagMs }: InstanceLoad): boolean {
  return inFlight === 0 && callsPerSecond === 0 && eventLoopLagMs <= IDLE_LAG_MS_MAX;
}
