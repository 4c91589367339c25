import { setBounded } from "../../../base/mod.ts";

/** The maximum number of failure texts kept. A command asks for a text within seconds of the failure. */
export const RECENT_FAILURES_MAX = 256;

/**
 * Stores the full texts of this node's latest failures of services. They end with a worker's last log lines, which
 * may contain secrets, so only nodes in the `managers` setting may read them. They outlive the logs of a first release
 * that was rolled back.
 */
export class RecentFailures {
  /** The texts, keyed by service and first line, oldest first. */
  readonly #texts = new Map<string, string>();

  /** Remembers a text. Returns its first line: the supervisor's own message, which all nodes may see. */
  add(service: string, text: string): string {
    const headline = text.split("\n")[0]!;
    setBounded(this.#texts, `${service} ${headline}`, text, RECENT_FAILURES_MAX);
    return headline;
  }

  /** Returns the latest failure text whose first line begins with `reason`. A gossiped reason may be truncated. */
  find(service: string, reason: string): string | undefined {
    return [...this.#texts].findLast(([key]) => key.startsWith(`${service} ${reason}`))?.[1];
  }
}
