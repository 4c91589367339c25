import type { InstanceLoad } from "../../service/agent_api/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { InstanceId, InstanceView } from "../core/mod.ts";
import { processEntry } from "../../host/sys/mod.ts";

/** Tracks the load and uptime of workers for status replies. The supervisor's state machine does not need them. */
export class WorkerStats {
  /** The full load report from each worker's last heartbeat. */
  readonly #loads = new Map<string, InstanceLoad>();
  /** The start time of each worker adopted from a previous agent, on the clock that supplies the `now` arguments. */
  readonly #bornAtMs = new Map<string, number>();

  reported(id: InstanceId, pid: number, load: InstanceLoad): void {
    this.#loads.set(keyOf(id, pid), load);
  }

  /** Records the start time of an adopted worker from the age of its process. */
  adopted(id: InstanceId, pid: number, now: number): void {
    this.#bornAtMs.set(keyOf(id, pid), now - (processEntry(pid)?.ageMs ?? 0));
  }

  ended(id: InstanceId, pid: number): void {
    this.#loads.delete(keyOf(id, pid));
    this.#bornAtMs.delete(keyOf(id, pid));
  }

  loadOf({ id, pid }: Pick<InstanceView, "id" | "pid">): InstanceLoad | null {
    return pid === undefined ? null : this.#loads.get(keyOf(id, pid)) ?? null;
  }

  /** For how long an instance has been up: an adopted one since its process began. */
  uptimeMs({ id, pid, upSince }: InstanceView, now: number): number | null {
    if (pid === undefined || upSince === undefined) return null;
    return Math.max(0, now - (this.#bornAtMs.get(keyOf(id, pid)) ?? upSince));
  }
}

/**
 * Returns the map key of a worker. It has both the instance and the pid, because instances may share the agent's
 * process, and an instance may get a new process.
 */
function keyOf(id: InstanceId, pid: number): string {
  return `${formatInstanceId(id)} ${pid}`;
}
