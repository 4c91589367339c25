import { KeyPrefixIndex } from "./key_prefix_index.ts";

/** An item with a sort key. The key has one character per byte, so string order equals byte order. */
export interface Keyed {
  readonly key: string;
}

/** Marks the nodes that one writer may change in place. */
export type Owner = object;

/**
 * The maximum number of children or items in a node. Larger makes the tree flatter but copies more: at 32, a write
 * after a `hold` copies about 100 pointers in a tree of a million keys.
 */
export const WIDTH_MAX = 32;

/** A node of a persistent B+ tree. */
export type Node<T extends Keyed> = Leaf<T> | Branch<T>;

export class Leaf<T extends Keyed> {
  constructor(readonly owner: Owner, readonly items: T[]) {}
}

export class Branch<T extends Keyed> {
  /** The number of items in this subtree. */
  count = 0;
  /** The search index over `lows`, rebuilt after they change. */
  #codes: KeyPrefixIndex | undefined;

  /** Child `n` has the keys from `lows[n]` on and before `lows[n + 1]`; the first low is never looked at. */
  constructor(readonly owner: Owner, readonly lows: string[], readonly children: Node<T>[]) {
    for (const child of children) this.count += countOf(child);
  }

  /** Returns the index of the child that covers `key`. */
  indexOf(key: string): number {
    return (this.#codes ??= new KeyPrefixIndex(this.lows)).indexOf(key);
  }

  /** Inserts a child after index `at`, covering the keys from `low` on. */
  insertAfter(at: number, low: string, child: Node<T>): void {
    this.#codes = undefined;
    this.lows.splice(at + 1, 0, low);
    this.children.splice(at + 1, 0, child);
  }

  /** Removes and returns the children from index `at` on, with their separators. */
  cutFrom(at: number): { readonly lows: string[]; readonly children: Node<T>[] } {
    this.#codes = undefined;
    return { lows: this.lows.splice(at), children: this.children.splice(at) };
  }

  /** Replaces the two children at `at` and `at + 1` with `child`. */
  join(at: number, child: Node<T>): void {
    this.#codes = undefined;
    this.lows.splice(at + 1, 1);
    this.children.splice(at, 2, child);
  }
}

/** How many items are in a node and below. */
export function countOf<T extends Keyed>(node: Node<T>): number {
  return node instanceof Leaf ? node.items.length : node.count;
}

/** Returns the index of the first item whose key is not less than `key`. */
export function lowerBound(items: readonly Keyed[], key: string): number {
  let first = 0;
  let end = items.length;
  while (first < end) {
    const middle = (first + end) >> 1;
    if (items[middle]!.key < key) first = middle + 1;
    else end = middle;
  }
  return first;
}

/**
 * Inserts or replaces an item. Returns the node itself if `owner` owns it, or else a copy. The result may exceed
 * `WIDTH_MAX` by one.
 */
export function set<T extends Keyed>(node: Node<T>, item: T, owner: Owner): Node<T> {
  if (node instanceof Leaf) {
    const leaf = node.owner === owner ? node : new Leaf(owner, node.items.slice());
    const { items } = leaf;
    const at = lowerBound(items, item.key);
    if (at === items.length) items.push(item);
    else if (items[at]!.key === item.key) items[at] = item;
    else items.splice(at, 0, item);
    return leaf;
  }
  const branch = own(node, owner);
  const at = branch.indexOf(item.key);
  const old = branch.children[at]!;
  // Read the count first, because `set` may change the old child in place.
  const countBefore = countOf(old);
  const child = set(old, item, owner);
  branch.children[at] = child;
  branch.count += countOf(child) - countBefore;
  if (widthOf(child) > WIDTH_MAX) split(branch, at, item.key, owner);
  return branch;
}

/** Deletes a key. Returns the node itself if `owner` owns it, or else a copy. */
export function delete_<T extends Keyed>(node: Node<T>, key: string, owner: Owner): Node<T> {
  if (node instanceof Leaf) {
    const at = lowerBound(node.items, key);
    if (node.items[at]?.key !== key) return node;
    const leaf = node.owner === owner ? node : new Leaf(owner, node.items.slice());
    leaf.items.splice(at, 1);
    return leaf;
  }
  const at = node.indexOf(key);
  const old = node.children[at]!;
  const countBefore = countOf(old);
  const child = delete_(old, key, owner);
  const removed = countBefore - countOf(child);
  if (removed === 0) return node;
  const branch = own(node, owner);
  branch.children[at] = child;
  branch.count -= removed;
  if (!mergeWithNext(branch, at, owner)) mergeWithNext(branch, at - 1, owner);
  return branch;
}

/** Bulk-loads sorted items into a tree of full nodes, and returns its root. */
export function treeOf<T extends Keyed>(items: readonly T[], owner: Owner): Node<T> {
  let level: Node<T>[] = [];
  let lows: string[] = [];
  for (let at = 0; at < items.length; at += WIDTH_MAX) {
    level.push(new Leaf(owner, items.slice(at, at + WIDTH_MAX)));
    lows.push(items[at]!.key);
  }
  while (level.length > 1) {
    const above: Node<T>[] = [];
    const lowsAbove: string[] = [];
    for (let at = 0; at < level.length; at += WIDTH_MAX) {
      above.push(new Branch(owner, lows.slice(at, at + WIDTH_MAX), level.slice(at, at + WIDTH_MAX)));
      lowsAbove.push(lows[at]!);
    }
    level = above;
    lows = lowsAbove;
  }
  return level[0] ?? new Leaf(owner, []);
}

/** Normalizes a root: splits it if it is too wide, and replaces it with its child if it has only one. */
export function wholeRoot<T extends Keyed>(root: Node<T>, owner: Owner): Node<T> {
  if (root instanceof Branch && root.children.length === 1) return root.children[0]!;
  if (widthOf(root) <= WIDTH_MAX) return root;
  const above = new Branch(owner, [""], [root]);
  split(above, 0, undefined, owner);
  return above;
}

function widthOf<T extends Keyed>(node: Node<T>): number {
  return node instanceof Leaf ? node.items.length : node.children.length;
}

function own<T extends Keyed>(node: Branch<T>, owner: Owner): Branch<T> {
  return node.owner === owner ? node : new Branch(owner, node.lows.slice(), node.children.slice());
}

/**
 * Splits a child in two. If the new `key` is the last, only it moves to the new node, so sequential inserts leave full
 * nodes.
 */
function split<T extends Keyed>(parent: Branch<T>, at: number, key: string | undefined, owner: Owner): void {
  const child = parent.children[at]!;
  const width = widthOf(child);
  if (child instanceof Leaf) {
    const isInOrder = child.items[width - 1]!.key === key;
    const items = child.items.splice(isInOrder ? width - 1 : width >> 1);
    return parent.insertAfter(at, items[0]!.key, new Leaf(owner, items));
  }
  const isInOrder = key !== undefined && key >= child.lows[width - 1]!;
  const middle = isInOrder ? width - 1 : width >> 1;
  const { lows, children } = child.cutFrom(middle);
  const right = new Branch(owner, lows, children);
  child.count -= right.count;
  parent.insertAfter(at, lows[0]!, right);
}

/** Merges a child with the next child if together they fill at most half a node. Returns whether it did. */
function mergeWithNext<T extends Keyed>(parent: Branch<T>, at: number, owner: Owner): boolean {
  const left = parent.children[at];
  const right = parent.children[at + 1];
  if (left === undefined || right === undefined || widthOf(left) + widthOf(right) > WIDTH_MAX / 2) return false;
  const low = parent.lows[at + 1]!;
  if (left instanceof Leaf && right instanceof Leaf) {
    parent.join(at, new Leaf(owner, [...left.items, ...right.items]));
  } else if (left instanceof Branch && right instanceof Branch) {
    const lows = [...left.lows, low, ...right.lows.slice(1)];
    parent.join(at, new Branch(owner, lows, [...left.children, ...right.children]));
  }
  return true;
}
