import { endingIn } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { CRASHES_MAX } from "../../service/proxy_protocol/mod.ts";
import type { ExitStatus, InstanceView } from "../core/mod.ts";
import { explainExit, LINES_SHOWN_MAX, readCrashLog } from "../crash_log/mod.ts";

/** The crashes of one instance with its present release. */
export interface InstanceCrashes {
  readonly release: number;
  /** The reason and the log lines of the last crash. */
  readonly reason: string;
  readonly lines: readonly string[];
  /** Oldest first. `upMs` is as in `Crash`. */
  readonly ends: readonly { readonly atMs: number; readonly upMs: number | null }[];
}

/**
 * Remembers why instances have crashed. The core forgets the reason as soon as the next process is up, and the history
 * folds the crashes of several deploys into one entry.
 */
export class RecentCrashes {
  readonly #services = new Map<string, Map<number, InstanceCrashes>>();

  /** Call it right after the exit, while the log ends with that process's lines. */
  record(
    { id, release }: InstanceView,
    reason: string,
    status: ExitStatus,
    end: InstanceCrashes["ends"][number],
  ): void {
    const instance = formatInstanceId(id);
    // A SIGKILL from a person or a script says nothing about the next process.
    const isOwnFault = status.signal !== "SIGKILL" || status.isOutOfMemory === true || status.overLimit !== undefined;
    const ends = [...this.of({ id, release })?.ends ?? [], isOwnFault ? end : { ...end, upMs: null }];
    this.#services.getOrInsert(id.service, new Map()).set(id.number, {
      release,
      reason: explainExit(instance, reason, endingIn(reason)),
      lines: readCrashLog(instance, LINES_SHOWN_MAX),
      ends: ends.slice(-CRASHES_MAX),
    });
  }

  of({ id, release }: Pick<InstanceView, "id" | "release">): InstanceCrashes | undefined {
    const crashes = this.#services.get(id.service)?.get(id.number);
    return crashes?.release === release ? crashes : undefined;
  }

  forget(service: string): void {
    this.#services.delete(service);
  }
}
