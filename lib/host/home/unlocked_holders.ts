import { existsSync, readdirSync } from "node:fs";
import { type Holder, holderFrom, idsOf } from "./holders.ts";
import { existingRunDirectory } from "./home.ts";
import { compareInstances, formatInstanceId, type InstanceId } from "./instance_id.ts";
import { isAlive, namePaths, recordOf } from "./name_lock.ts";

/**
 * Who holds names, for a runtime that cannot ask about locks. A holder is believed while its process exists. Across
 * containers a pid says nothing, so it is also believed while it has a socket that has not refused a connection.
 */
export class UnlockedHolders {
  /** By instance: the pid that had signed when its socket refused. */
  readonly #refused = new Map<string, number | undefined>();

  /** `home` gives the absolute path of the home to look into. */
  constructor(private readonly home: () => string) {}

  /** Everybody who seems to hold a name, sorted by service and number. */
  all(): Holder[] {
    const run = existingRunDirectory(this.home());
    return run === undefined ? [] : idsOf(readdirSync(run)).sort(compareInstances).flatMap((id) => this.one(id) ?? []);
  }

  /** Undefined when nobody seems to hold this name. */
  one(id: InstanceId): Holder | undefined {
    const run = existingRunDirectory(this.home());
    if (run === undefined) return undefined;
    const instance = formatInstanceId(id);
    const { lock, socket } = namePaths(run, instance);
    const record = recordOf(lock);
    if (record === undefined) return undefined;
    const isBelieved = isAlive(record.pid) || (this.#refused.get(instance) !== record.pid && existsSync(socket));
    return isBelieved ? holderFrom(id, socket, record) : undefined;
  }

  /** Notes that nobody accepts connections at a holder's socket. */
  onRefused({ instance, pid }: Holder): void {
    this.#refused.set(instance, pid);
  }
}
