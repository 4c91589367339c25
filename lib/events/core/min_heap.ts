/** A binary heap: the item with the least rank is first. An item's rank must not change while the heap holds it. */
export class MinHeap<T> {
  readonly #items: T[] = [];

  constructor(private readonly rankOf: (item: T) => number) {}

  get first(): T | undefined {
    return this.#items[0];
  }

  /** In no order. */
  get items(): readonly T[] {
    return this.#items;
  }

  add(item: T): void {
    const items = this.#items;
    const rank = this.rankOf(item);
    let index = items.length;
    for (; index > 0 && this.rankOf(items[(index - 1) >> 1]!) > rank; index = (index - 1) >> 1) {
      items[index] = items[(index - 1) >> 1]!;
    }
    items[index] = item;
  }

  removeFirst(): void {
    const items = this.#items;
    const last = items.pop();
    if (last === undefined || items.length === 0) return;
    const rank = this.rankOf(last);
    let index = 0;
    for (let child = 1; child < items.length; child = 2 * index + 1) {
      if (child + 1 < items.length && this.rankOf(items[child + 1]!) < this.rankOf(items[child]!)) child++;
      if (this.rankOf(items[child]!) >= rank) break;
      items[index] = items[child]!;
      index = child;
    }
    items[index] = last;
  }
}
