import { CellError } from "../../base/mod.ts";
import type { Advertisement } from "../../service/agent_api/mod.ts";

/** The maximum number of instances that one node can advertise. */
export const ADVERTISEMENTS_MAX = 1024;

/** The instances of this node that listen to the network now. */
export class AdvertisementTable {
  /** The advertisements by instance name. */
  readonly #listening = new Map<string, Advertisement>();

  /** `onChange` is called when an instance is added or changes its ports, and with undefined when it is removed. */
  constructor(private readonly onChange: (instance: string, advertisement: Advertisement | undefined) => void) {}

  /**
   * Adds or replaces an instance's advertisement, and returns a function that removes it. Throws RESOURCE_EXHAUSTED at
   * the limit, or the error of `onChange`; the table is then unchanged.
   */
  add(advertisement: Advertisement): () => void {
    const { instance } = advertisement;
    if (!this.#listening.has(instance) && this.#listening.size >= ADVERTISEMENTS_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `offering ${instance} to others: a node offers at most ${ADVERTISEMENTS_MAX}`,
      );
    }
    // Publish first, so that an instance is not listed if publishing throws.
    this.onChange(instance, advertisement);
    this.#listening.set(instance, advertisement);
    return () => {
      // A newer advertisement may have replaced this one already.
      if (this.#listening.get(instance) !== advertisement) return;
      this.#listening.delete(instance);
      this.onChange(instance, undefined);
    };
  }

  /** Returns an instance's advertisement, or undefined if it does not listen on the network. */
  of(instance: string): Advertisement | undefined {
    return this.#listening.get(instance);
  }

  all(): Advertisement[] {
    return [...this.#listening.values()];
  }
}
