import { HEARTBEAT_PAGE_BYTES, HeartbeatPage, type IdleLoad } from "../../service/agent_api/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { effectiveUserId, openSharedMemory, type SharedMemory } from "../../host/sys/mod.ts";
import type { InstanceId } from "../core/mod.ts";

/** How often the shared-memory pages are read per heartbeat interval. With two, no heartbeat is overwritten unread. */
const READINGS_PER_INTERVAL = 2;

/** Handles a heartbeat that was written `ageMs` ago. After "unknown", the worker sends its next heartbeat as a call. */
export type OnIdleHeartbeat = (id: InstanceId, pid: number, load: IdleLoad, ageMs: number) => "known" | "unknown";

interface OpenPage {
  readonly id: InstanceId;
  readonly pid: number;
  readonly memory: SharedMemory;
  readonly page: HeartbeatPage;
}

/** The shared-memory pages to which idle workers write their heartbeats. One unreferenced timer reads them all. */
export class HeartbeatPages {
  readonly #pages = new Map<string, OpenPage>();
  readonly #periodMs: number;
  #timer: Timer | undefined;

  constructor(heartbeatMs: number, private readonly onHeartbeat: OnIdleHeartbeat) {
    this.#periodMs = heartbeatMs / READINGS_PER_INTERVAL;
  }

  /** Maps the page behind a worker's descriptor `fd`, and starts reading it. Throws like `openSharedMemory`. */
  open(id: InstanceId, pid: number, fd: number): void {
    const instance = formatInstanceId(id);
    // Reuse the worker's existing page, so that repeated requests cannot fill the agent with memory mappings.
    const open = this.#pages.getOrInsertComputed(instance, () => openPage(id, pid, fd));
    open.page.isRead = true;
    this.#timer ??= setInterval(() => this.read(), this.#periodMs).unref();
  }

  /** Passes on the heartbeats that were written since the last reading. */
  read(): void {
    for (const { id, pid, page } of this.#pages.values()) {
      const heartbeat = page.take();
      if (heartbeat === undefined) continue;
      // Clamp the heartbeat's age, because the wall clock may have been adjusted since it was written.
      const ageMs = Math.min(Math.max(0, Date.now() - heartbeat.writtenAtMs), this.#periodMs);
      if (this.onHeartbeat(id, pid, heartbeat.load, ageMs) === "unknown") page.isRead = false;
    }
  }

  /**
   * Makes the workers of a service, or all workers, send their next heartbeat as a call, so that the reply can announce
   * a change.
   */
  recall(service?: string): void {
    for (const { id, page } of this.#pages.values()) {
      if (service === undefined || id.service === service) page.isRead = false;
    }
  }

  /** Unmaps the page of a worker that has exited. */
  close(id: InstanceId): void {
    const instance = formatInstanceId(id);
    this.#pages.get(instance)?.memory.release();
    this.#pages.delete(instance);
    if (this.#pages.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

function openPage(id: InstanceId, pid: number, fd: number): OpenPage {
  const memory = openSharedMemory({ fd }, HEARTBEAT_PAGE_BYTES, { pid, uid: effectiveUserId() });
  try {
    memory.allocate(0, HEARTBEAT_PAGE_BYTES);
  } catch (error) {
    memory.release();
    throw error;
  }
  return { id, pid, memory, page: new HeartbeatPage(memory.buffer) };
}
