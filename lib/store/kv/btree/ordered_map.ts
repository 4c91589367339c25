import {
  type Branch,
  countOf,
  delete_,
  type Keyed,
  Leaf,
  lowerBound,
  type Node,
  type Owner,
  set,
  treeOf,
  wholeRoot,
  WIDTH_MAX,
} from "./tree_node.ts";

/**
 * A read-only B+ tree of items in key order. In all methods, `end` is an exclusive upper bound, and undefined means
 * unbounded.
 */
export class OrderedItems<T extends Keyed> {
  constructor(protected root: Node<T>) {}

  protected static rootOf<T extends Keyed>(items: OrderedItems<T>): Node<T> {
    return items.root;
  }

  get size(): number {
    return countOf(this.root);
  }

  get(key: string): T | undefined {
    const { items } = leafOf(this.root, key);
    const item = items[lowerBound(items, key)];
    return item !== undefined && item.key === key ? item : undefined;
  }

  /** How many items there are from `from` on and before `end`. Takes as long as `get`. */
  count(from: string, end: string | undefined): number {
    const before = end === undefined ? this.size : this.#rank(end);
    return Math.max(0, before - this.#rank(from));
  }

  /**
   * Yields the items from `from` up to but excluding `end`. The map must not change during iteration; iterate over a
   * `hold` if it might.
   */
  *items(from = "", end?: string): Generator<T, void, void> {
    for (let next: string | undefined = from; next !== undefined;) {
      const { leaf: { items }, end: leafEnd }: Place<T> = this.#find(next);
      for (let at = lowerBound(items, next); at < items.length; at++) {
        const item = items[at]!;
        if (end !== undefined && item.key >= end) return;
        yield item;
      }
      next = leafEnd;
    }
  }

  /** Like `items`, in reverse order. */
  *itemsBackwards(from = "", end?: string): Generator<T, void, void> {
    for (let before: string | undefined = end;;) {
      const { leaf: { items }, low }: Place<T> = this.#findBefore(before);
      for (let at = (before === undefined ? items.length : lowerBound(items, before)) - 1; at >= 0; at--) {
        const item = items[at]!;
        if (item.key < from) return;
        yield item;
      }
      if (low === "" || low <= from) return;
      before = low;
    }
  }

  /** How many items are before a key. */
  #rank(key: string): number {
    let rank = 0;
    let node = this.root;
    while (!(node instanceof Leaf)) {
      const index = node.indexOf(key);
      for (let at = 0; at < index; at++) rank += countOf(node.children[at]!);
      node = node.children[index]!;
    }
    return rank + lowerBound(node.items, key);
  }

  /** The leaf in which a key is or would be. */
  #find(key: string): Place<T> {
    let node = this.root;
    let low: string = "";
    let end: string | undefined = undefined;
    while (!(node instanceof Leaf)) {
      const index = node.indexOf(key);
      if (index > 0) low = node.lows[index]!;
      end = node.lows[index + 1] ?? end;
      node = node.children[index]!;
    }
    return { leaf: node, low, end };
  }

  /** The leaf in which the last key before `end` is, if any. */
  #findBefore(end: string | undefined): Place<T> {
    let node = this.root;
    let low = "";
    while (!(node instanceof Leaf)) {
      let index = end === undefined ? node.children.length - 1 : node.indexOf(end);
      if (index > 0 && node.lows[index] === end) index--;
      if (index > 0) low = node.lows[index]!;
      node = node.children[index]!;
    }
    return { leaf: node, low, end };
  }
}

/** The leaf in which a key is or would be. */
function leafOf<T extends Keyed>(root: Node<T>, key: string): Leaf<T> {
  let node = root;
  while (!(node instanceof Leaf)) node = node.children[node.indexOf(key)]!;
  return node;
}

interface Place<T extends Keyed> {
  readonly leaf: Leaf<T>;
  /** The bounds of the leaf's keys: `low` is inclusive and `end` exclusive. */
  readonly low: string;
  readonly end: string | undefined;
}

/**
 * A copy-on-write ordered map. `hold` takes a snapshot in constant time by sharing all nodes, and later writes copy
 * each node that they change once.
 */
export class OrderedMap<T extends Keyed> extends OrderedItems<T> {
  /**
   * The token that marks the tree nodes that this map shares with no snapshot. The map changes those nodes in place
   * instead of copying them.
   */
  #owner: Owner = {};
  /** The leaf and path of the last `get`, cached because the same key is usually set next. */
  #leaf: Leaf<T> | undefined;
  #at = 0;
  readonly #path: Branch<T>[] = [];
  #soughtKey = "";

  constructor(held?: OrderedItems<T>) {
    super(held === undefined ? new Leaf<T>({}, []) : OrderedItems.rootOf(held));
  }

  override get(key: string): T | undefined {
    this.#soughtKey = key;
    const path = this.#path;
    path.length = 0;
    let node = this.root;
    while (!(node instanceof Leaf)) {
      path.push(node);
      node = node.children[node.indexOf(key)]!;
    }
    const { items } = this.#leaf = node;
    this.#at = lowerBound(items, key);
    const item = items[this.#at];
    return item !== undefined && item.key === key ? item : undefined;
  }

  /** Returns a snapshot of the items that later writes do not affect. */
  hold(): OrderedItems<T> {
    this.#owner = {};
    return new OrderedItems(this.root);
  }

  /** Replaces the map's content with `items`, which must be sorted by key. Much faster than one `set` per item. */
  fill(items: readonly T[]): void {
    this.#leaf = undefined;
    this.root = treeOf(items, this.#owner);
  }

  /** Adds an item, in place of one with the same key. */
  set(item: T): void {
    if (this.#setWhereFound(item)) return;
    this.#leaf = undefined;
    this.root = wholeRoot(set(this.root, item, this.#owner), this.#owner);
  }

  /** Sets an item in the leaf where `get` has looked for its key. Tells whether that was possible. */
  #setWhereFound(item: T): boolean {
    const leaf = this.#leaf;
    // If this map owns the leaf, it also owns all branches above it.
    if (leaf === undefined || leaf.owner !== this.#owner) return false;
    const { items } = leaf;
    if (items[this.#at]?.key === item.key) {
      items[this.#at] = item;
      return true;
    }
    if (this.#soughtKey !== item.key || items.length >= WIDTH_MAX) return false;
    items.splice(this.#at, 0, item);
    for (const branch of this.#path) branch.count++;
    return true;
  }

  delete(key: string): void {
    this.#leaf = undefined;
    this.root = wholeRoot(delete_(this.root, key, this.#owner), this.#owner);
  }
}
