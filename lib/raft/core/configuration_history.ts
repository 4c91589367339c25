import { type Configuration, decodeConfiguration, isVoter, type MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import type { Base } from "./snapshot.ts";

/**
 * The members at every position of the log that is held. A member goes by the last configuration in its log, committed
 * or not (section 4.1 of the thesis); when that entry is replaced, the one before it holds again.
 */
export class ConfigurationHistory {
  /** In order; the first is that of the log's base. */
  #known: { readonly index: number; readonly configuration: Configuration }[];

  constructor({ index, configuration }: Base, entries: readonly Entry[]) {
    this.#known = [{ index, configuration }];
    for (const entry of entries) this.append(entry);
  }

  get current(): Configuration {
    return this.#known.at(-1)!.configuration;
  }

  /** Where the current configuration stands in the log. */
  get currentIndex(): number {
    return this.#known.at(-1)!.index;
  }

  at(index: number): Configuration {
    return this.#known.findLast((one) => one.index <= index)!.configuration;
  }

  /**
   * Whether a member is a voter now or was one before a change that may not be committed yet. If it has the new
   * configuration and those that are to decide alone do not, nobody else can be elected (section 4.2.2 of the thesis).
   */
  mayNeed(id: MemberId, commitIndex: number): boolean {
    const committed = this.#known.findLastIndex(({ index }) => index <= commitIndex);
    return this.#known.slice(Math.max(0, committed)).some(({ configuration }) => isVoter(configuration, id));
  }

  /** Notes an entry if it is a configuration. */
  append({ kind, index, data }: Entry): void {
    if (kind === "configuration") this.#known.push({ index, configuration: decodeConfiguration(data) });
  }

  /** Forgets those from `index` on. */
  truncate(index: number): void {
    while (this.#known.length > 1 && this.currentIndex >= index) this.#known.pop();
  }

  /** Forgets those that were replaced up to `index`. */
  compact(index: number): void {
    while (this.#known.length > 1 && this.#known[1]!.index <= index) this.#known.shift();
  }

  reset({ index, configuration }: Base): void {
    this.#known = [{ index, configuration }];
  }
}
