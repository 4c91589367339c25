import { compareDistance, type Id, rankIn } from "./xor_distance.ts";

const itself = (id: Id): Id => id;

/** A bounded map that keeps the keys nearest to a node's id: those are the keys for which the node is asked. */
export class NearestKeyMap<Value> {
  readonly #values = new Map<Id, Value>();
  /** The keys, nearest first. */
  #keys: Id[] = [];

  constructor(private center: Id, private readonly sizeMax: number) {}

  get keys(): readonly Id[] {
    return this.#keys;
  }

  get(key: Id): Value | undefined {
    return this.#values.get(key);
  }

  /** Whether `set` would take the key. */
  hasHeadroomFor(key: Id): boolean {
    if (this.#keys.length < this.sizeMax) return true;
    return compareDistance(this.center, key, this.#keys.at(-1)!) <= 0;
  }

  /** Stores a value, evicting the farthest key if the map is full. Returns false if `key` itself is the farthest. */
  set(key: Id, value: Value): boolean {
    if (!this.hasHeadroomFor(key)) return false;
    if (!this.#values.has(key)) {
      if (this.#keys.length === this.sizeMax) this.#values.delete(this.#keys.pop()!);
      this.#keys.splice(rankIn(this.#keys, itself, this.center, key), 0, key);
    }
    this.#values.set(key, value);
    return true;
  }

  /** Removes the values for which `isKept` is false. */
  retain(isKept: (value: Value) => boolean): void {
    for (const [key, value] of this.#values) if (!isKept(value)) this.#values.delete(key);
    if (this.#values.size < this.#keys.length) this.#keys = this.#keys.filter((key) => this.#values.has(key));
  }

  /** Re-sorts the keys after the node's id has changed. */
  moveTo(center: Id): void {
    this.center = center;
    this.#keys.sort((one, other) => compareDistance(center, one, other));
  }
}
