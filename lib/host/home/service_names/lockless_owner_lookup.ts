import { existsSync, readdirSync } from "node:fs";
import { idsOf, type NameOwner, ownerFrom } from "./name_owners.ts";
import { existingRunDirectory } from "../home_paths.ts";
import { compareInstances, formatInstanceId, type InstanceId } from "./instance_id.ts";
import { isAlive, namePaths, recordOf } from "./name_lock.ts";

/**
 * Finds the owners of service names in a runtime without flock. An owner counts as alive while its process exists. Pids
 * mean nothing across containers, so it also counts as alive while its socket exists and has not refused a connection.
 */
export class LocklessOwners {
  /** By instance: the pid that was in the lock file when its socket refused a connection. */
  readonly #refused = new Map<string, number | undefined>();

  /** `home` gives the absolute path of the home to look into. */
  constructor(private readonly home: () => string) {}

  /** Returns all apparent owners, sorted by service and number. */
  all(): NameOwner[] {
    const run = existingRunDirectory(this.home());
    return run === undefined ? [] : idsOf(readdirSync(run)).sort(compareInstances).flatMap((id) => this.one(id) ?? []);
  }

  /** Returns the apparent owner of a name, if any. */
  one(id: InstanceId): NameOwner | undefined {
    const run = existingRunDirectory(this.home());
    if (run === undefined) return undefined;
    const instance = formatInstanceId(id);
    const { lock, socket } = namePaths(run, instance);
    const record = recordOf(lock);
    if (record === undefined) return undefined;
    const isPresumedAlive = isAlive(record.pid) || (this.#refused.get(instance) !== record.pid && existsSync(socket));
    return isPresumedAlive ? ownerFrom(id, socket, record) : undefined;
  }

  /** Notes that nobody accepts connections at an owner's socket. */
  onRefused({ instance, pid }: NameOwner): void {
    this.#refused.set(instance, pid);
  }
}
