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
 * Items in the order of their keys, as a B+ tree at one moment. `end` is the first key that is not meant any more;
 * undefined means that there is none.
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

  /** The items from `from` on and before `end`. Nothing may change the map meanwhile: hold it, or take them all first. */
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

  /** As `items`, the last one first. */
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
    let [low, end]: [string, string | undefined] = ["", undefined];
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
  /** The keys of the leaf are in these bounds. */
  readonly low: string;
  readonly end: string | undefined;
}

/**
 * An ordered map that can be held as it is at any moment for nothing: what is held shares all nodes, and a write copies
 * the few that it changes, once after each `hold`.
 */
export class OrderedMap<T extends Keyed> extends OrderedItems<T> {
  /** Nodes with this mark belong to this map alone, and are changed in place. */
  #owner: Owner = {};
  /** Where `get` has just looked, and the branches above: mostly the same key is set next. */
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

  /** The items as they are now, whatever comes later. */
  hold(): OrderedItems<T> {
    this.#owner = {};
    return new OrderedItems(this.root);
  }

  /** Puts these items, in the order of their keys, in the place of all others. Much quicker than one `set` for each. */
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
    // Above a leaf of this map there are only branches of this map.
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
