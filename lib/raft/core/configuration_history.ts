import { type Configuration, decodeConfiguration, isVoter, type MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import type { Base } from "./snapshot.ts";

/**
 * Tracks the group's configuration at every position of the in-memory log. A member uses the last configuration in its
 * log, committed or not (section 4.1 of the Raft thesis). If that entry is truncated, the previous configuration
 * applies again.
 */
export class ConfigurationHistory {
  /** The configurations in log order, starting with the configuration at the log's base. */
  #known: { readonly index: number; readonly configuration: Configuration }[];

  constructor({ index, configuration }: Base, entries: readonly Entry[]) {
    this.#known = [{ index, configuration }];
    for (const entry of entries) this.append(entry);
  }

  get current(): Configuration {
    return this.#known.at(-1)!.configuration;
  }

  /** The log index of the current configuration. */
  get currentIndex(): number {
    return this.#known.at(-1)!.index;
  }

  at(index: number): Configuration {
    return this.#known.findLast((one) => one.index <= index)!.configuration;
  }

  /**
   * Reports whether a member is a voter now, or was one before a change that may be uncommitted. Such a member must
   * still campaign: if only it has the new configuration, no other member can be elected (section 4.2.2 of the Raft
   * thesis).
   */
  mayNeed(id: MemberId, commitIndex: number): boolean {
    const committed = this.#known.findLastIndex(({ index }) => index <= commitIndex);
    return this.#known.slice(Math.max(0, committed)).some(({ configuration }) => isVoter(configuration, id));
  }

  /** Notes an entry if it is a configuration. */
  append({ kind, index, data }: Entry): void {
    if (kind === "configuration") this.#known.push({ index, configuration: decodeConfiguration(data) });
  }

  /** Drops the configurations from `index` on. */
  truncate(index: number): void {
    while (this.#known.length > 1 && this.currentIndex >= index) this.#known.pop();
  }

  /** Drops the configurations that were superseded at or before `index`. */
  compact(index: number): void {
    while (this.#known.length > 1 && this.#known[1]!.index <= index) this.#known.shift();
  }

  reset({ index, configuration }: Base): void {
    this.#known = [{ index, configuration }];
  }
}
