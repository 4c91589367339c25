import { type Declaration, isDeclaration, type Shape, type Slot } from "./intermediate_model.ts";

/** Returns the declaration that a shape contains by value, if any. */
function heldBy(shape: Shape): Declaration[] {
  const held = shape.kind === "nullable" ? shape.of : shape;
  return isDeclaration(held) ? [held] : [];
}

function slotsOf(declaration: Declaration): readonly Slot[] {
  return declaration.kind === "object" || declaration.kind === "tuple" ? declaration.fields : [];
}

function partsOf(declaration: Declaration): Declaration[] {
  if (declaration.kind === "union") return declaration.variants.flatMap(({ shape }) => heldBy(shape));
  return slotsOf(declaration).flatMap(({ shape, isIndirect }) => isIndirect ? [] : heldBy(shape));
}

/**
 * Returns the fields whose type contains, by value, the struct that they belong to. It finds these cycles as strongly
 * connected components (Kosaraju).
 */
export function cyclicSlots(declarations: readonly Declaration[]): Slot[] {
  const owners = new Map(declarations.map((declaration) => [declaration, [] as Declaration[]]));
  for (const owner of declarations) for (const part of partsOf(owner)) owners.get(part)!.push(owner);
  const components = new Map<Declaration, Declaration>();
  const seen = new Set<Declaration>();
  for (const root of partsFirst(declarations).reverse()) {
    for (const member of postOrder(root, (part) => owners.get(part)!, seen)) components.set(member, root);
  }
  return declarations.flatMap((owner) =>
    slotsOf(owner).filter(({ shape }) => heldBy(shape).some((part) => components.get(part) === components.get(owner)))
  );
}

/** Sorts declarations so that each comes after those that it contains by value. */
export function partsFirst(declarations: readonly Declaration[]): Declaration[] {
  const seen = new Set<Declaration>();
  return declarations.flatMap((root) => postOrder(root, partsOf, seen));
}

/** A depth-first search without recursion: a schema may have a chain of 20,000 types. */
function postOrder<Node>(root: Node, next: (node: Node) => Node[], seen: Set<Node>): Node[] {
  const order: Node[] = [];
  const path: { node: Node; left: Node[] }[] = [];
  const enter = (node: Node): void => {
    if (!seen.has(node)) path.push({ node, left: next(node).toReversed() });
    seen.add(node);
  };
  enter(root);
  while (path.length > 0) {
    const part = path.at(-1)!.left.pop();
    if (part === undefined) order.push(path.pop()!.node);
    else enter(part);
  }
  return order;
}
