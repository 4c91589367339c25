import { KeyPrefixIndex } from "./key_prefix_index.ts";

/** Anything with a place in the order. The key has one character for each byte: so strings have the order of bytes. */
export interface Keyed {
  readonly key: string;
}

/** Marks the nodes that one writer may change in place. */
export type Owner = object;

/**
 * Children or items of a node at most. Larger makes a tree flatter and a copied path longer: at 32, a write after a
 * `hold` copies some 100 pointers in a tree of a million keys.
 */
export const WIDTH_MAX = 32;

/** A node of a persistent B+ tree. */
export type Node<T extends Keyed> = Leaf<T> | Branch<T>;

export class Leaf<T extends Keyed> {
  constructor(readonly owner: Owner, readonly items: T[]) {}
}

export class Branch<T extends Keyed> {
  /** All items below. */
  count = 0;
  /** Made anew when `lows` has changed. */
  #codes: KeyPrefixIndex | undefined;

  /** Child `n` has the keys from `lows[n]` on and before `lows[n + 1]`; the first low is never looked at. */
  constructor(readonly owner: Owner, readonly lows: string[], readonly children: Node<T>[]) {
    for (const child of children) this.count += countOf(child);
  }

  /** The child in which a key is. */
  indexOf(key: string): number {
    return (this.#codes ??= new KeyPrefixIndex(this.lows)).indexOf(key);
  }

  /** Puts a child behind the one at `at`, with all keys from `low` on. */
  insertAfter(at: number, low: string, child: Node<T>): void {
    this.#codes = undefined;
    this.lows.splice(at + 1, 0, low);
    this.children.splice(at + 1, 0, child);
  }

  /** Takes the children from `at` on away, with their lows. */
  cutFrom(at: number): { readonly lows: string[]; readonly children: Node<T>[] } {
    this.#codes = undefined;
    return { lows: this.lows.splice(at), children: this.children.splice(at) };
  }

  /** Puts one child in the place of two, from `at` on. */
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

/** The first item that is not before a key. */
export function lowerBound(items: readonly Keyed[], key: string): number {
  let [first, end] = [0, items.length];
  while (first < end) {
    const middle = (first + end) >> 1;
    if (items[middle]!.key < key) first = middle + 1;
    else end = middle;
  }
  return first;
}

/** The node with an item: itself if it belongs to `owner`, else a copy. It may be too wide by one. */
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
  // The old child may be changed in place.
  const countBefore = countOf(old);
  const child = set(old, item, owner);
  branch.children[at] = child;
  branch.count += countOf(child) - countBefore;
  if (widthOf(child) > WIDTH_MAX) split(branch, at, item.key, owner);
  return branch;
}

/** The node without the item of a key: itself if it belongs to `owner`, else a copy. */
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

/** The root of a tree with these items, which are in order: nodes are made once, from the leaves up, and are full. */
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

/** A root that is neither too wide nor a mere link to its only child. */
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
 * Makes two of a child. Where `key`, the new one, came last, only that moves: keys that come in order leave full nodes
 * behind.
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

/** Makes one of two neighbours that are half empty together. Tells whether it did. */
function mergeWithNext<T extends Keyed>(parent: Branch<T>, at: number, owner: Owner): boolean {
  const [left, right] = [parent.children[at], parent.children[at + 1]];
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
