import { SECOND } from "../../../base/mod.ts";
import { allPids } from "../../sys/mod.ts";
import { wordsOf } from "./cgroup_delegation.ts";

/**
 * The maximum age of the cached list of pids. New pids are detected through /proc/loadavg, which never changes in some
 * containers.
 */
const AGE_MS_MAX = 1 * SECOND;

/** Lists the machine's pids only when the kernel has given out a new one: a listing is most of the cost of a poll. */
export class PidListing {
  #newestPid: string | undefined;
  #listedAtMs = -Infinity;

  /** Returns all pids; undefined if no process has started since the last listing. */
  next(nowMs: number): ReadonlySet<number> | undefined {
    const newestPid = wordsOf("/proc/loadavg").at(-1);
    if (newestPid === this.#newestPid && nowMs - this.#listedAtMs < AGE_MS_MAX) return undefined;
    this.#newestPid = newestPid;
    this.#listedAtMs = nowMs;
    return new Set(allPids());
  }
}
