import { CellError, toCellError } from "../../base/mod.ts";
import { LOAD_MAX } from "../gossip/catalog/mod.ts";
import type { GossipNode } from "../gossip/mod.ts";
import type { Advertisement } from "../../service/agent_api/mod.ts";
import { DEFAULT_CONDITION } from "./local_instances.ts";
import type { Condition, LocalNode } from "../peer_api/mod.ts";
import type { AdvertisementTable } from "./advertisement_table.ts";

/** Keeps this node's entries in the gossip catalog in sync with its instances. */
export class CatalogPublisher {
  /** Maps each instance that this node has published in the catalog to its service's name. */
  readonly #services = new Map<string, string>();
  /** The instances whose failure to be published has already been logged. */
  readonly #unpublished = new Set<string>();

  constructor(
    private readonly gossip: Pick<GossipNode, "publish" | "withdraw">,
    private readonly node: LocalNode,
    private readonly advertisements: AdvertisementTable,
    private readonly log: (line: string) => void,
  ) {}

  /**
   * Publishes an instance, or withdraws it if `advertisement` is undefined. Throws INVALID_ARGUMENT for an invalid
   * advertisement.
   */
  onAdvertisement(instance: string, advertisement: Advertisement | undefined): void {
    if (advertisement !== undefined) return this.#announce(advertisement);
    this.#unpublished.delete(instance);
    const service = this.#services.get(instance);
    if (service === undefined) return;
    this.#services.delete(instance);
    this.gossip.withdraw(service, instance);
  }

  /** Publishes the current health and load of all instances. The catalog suppresses small changes. */
  refresh(): void {
    const conditions = this.node.conditions();
    for (const advertisement of this.advertisements.all()) {
      try {
        this.#publish(advertisement, conditions.get(advertisement.instance));
      } catch (error) {
        this.#tellOnce(advertisement.instance, error);
      }
    }
  }

  #announce(advertisement: Advertisement): void {
    try {
      this.#publish(advertisement, this.node.conditions().get(advertisement.instance));
    } catch (error) {
      if (error instanceof CellError && error.code === "INVALID_ARGUMENT") throw error;
      // The catalog is full for now; `refresh` tries again.
      this.#tellOnce(advertisement.instance, error);
    }
  }

  #publish(
    { service, instance, species, release, quicPort, tlsPort, isRestricted }: Advertisement,
    { health, load, release: shown }: Condition = DEFAULT_CONDITION,
  ): void {
    this.gossip.publish({
      service,
      instance,
      species,
      release: shown ?? release ?? undefined,
      quicPort,
      tlsPort,
      load: Math.round(load * LOAD_MAX),
      health,
      access: isRestricted,
    });
    this.#services.set(instance, service);
    this.#unpublished.delete(instance);
  }

  #tellOnce(instance: string, error: unknown): void {
    if (this.#unpublished.has(instance)) return;
    this.#unpublished.add(instance);
    this.log(`error: offering ${instance} to others: ${toCellError(error).message}`);
  }
}
