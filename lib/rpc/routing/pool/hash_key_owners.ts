import { HashRing } from "../core/mod.ts";
import type { Endpoint } from "../service_directory.ts";

/**
 * Which listed instance owns a key, connected or not. The owner among all instances is also the owner among any part of them
 * that it belongs to. So once the pool has connected to it, the strategy picks it.
 */
export class KeyOwners {
  #ring: HashRing | undefined;
  #byId: ReadonlyMap<string, Endpoint> = new Map();

  update(listed: readonly Endpoint[]): void {
    const isSame = listed.length === this.#byId.size &&
      listed.every(({ id, globalId = id }) => this.#byId.has(globalId));
    this.#byId = new Map(listed.map((endpoint) => [endpoint.globalId ?? endpoint.id, endpoint]));
    if (!isSame) this.#ring = undefined;
  }

  /** The first instance from a key on that is not passed over; undefined when all are. */
  ownerOf(keyHash: number, isPassedOver: (id: string) => boolean): Endpoint | undefined {
    if (this.#byId.size === 0) return undefined;
    const ring = this.#ring ??= new HashRing([...this.#byId.keys()]);
    const first = ring.placeOf(keyHash);
    for (let place = first; place < first + ring.size; place++) {
      const owner = this.#byId.get(ring.ids[ring.memberAt(place)]!)!;
      if (!isPassedOver(owner.id)) return owner;
    }
    return undefined;
  }
}
