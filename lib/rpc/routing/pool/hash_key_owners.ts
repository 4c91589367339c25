import { HashRing } from "../core/mod.ts";
import type { Endpoint } from "../service_directory.ts";

/**
 * Finds the listed instance that owns a hash key, whether or not it is connected. That instance also owns the key in
 * any subset that contains it, so the strategy picks it once the pool has connected.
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

  /**
   * Returns the first instance on the ring from a key's hash for which `isPassedOver` is false; undefined if there is
   * none.
   */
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
