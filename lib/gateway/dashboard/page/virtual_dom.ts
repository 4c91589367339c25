/**
 * Views describe elements, and `show` makes the document equal to the description. Elements that stay are kept, so the focus,
 * a selection and a scroll position outlive each second's update. Strings become text nodes or attribute values, never markup.
 */

const SVG = "http://www.w3.org/2000/svg";

/**
 * An element's attributes. `key` identifies it among its siblings across updates. False and undefined omit an
 * attribute.
 */
export type Attributes = { readonly [name: string]: string | number | boolean | undefined };

/** An element as a view describes it. */
export interface Shape {
  readonly tag: string;
  readonly attributes: Attributes;
  readonly children: readonly (Shape | string)[];
}

/** The content of an element. Lists are flattened; null, undefined and false are skipped. */
export type Child = Shape | string | null | undefined | false | readonly Child[];

const shown = new WeakMap<Node, Shape>();

/** Describes an element. */
export function h(tag: string, attributes: Attributes = {}, ...children: Child[]): Shape {
  return { tag, attributes, children: flatten(children) };
}

/** Makes `children` the content of `parent`. */
export function show(parent: Element, ...children: Child[]): void {
  updateChildren(parent, flatten(children));
}

function flatten(child: Child): (Shape | string)[] {
  return Array.isArray(child) ? child.flatMap(flatten) : child ? [child as Shape | string] : [];
}

function kindOf(shape: Shape | string | undefined): string {
  return typeof shape === "object" ? `${shape.tag} ${shape.attributes["key"] ?? ""}` : "";
}

function updateChildren(parent: Element, shapes: readonly (Shape | string)[]): void {
  const spare = Map.groupBy([...parent.childNodes], (node) => kindOf(shown.get(node)));
  const nodes = shapes.map((shape) => update(spare.get(kindOf(shape))?.shift() ?? create(shape, parent), shape));
  // Remove unused nodes first, so that kept elements need not move, which would lose the focus.
  for (const node of [...spare.values()].flat()) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function create(shape: Shape | string, parent: Element): ChildNode {
  if (typeof shape === "string") return document.createTextNode("");
  const isSvg = shape.tag === "svg" || parent.namespaceURI === SVG;
  return isSvg ? document.createElementNS(SVG, shape.tag) : document.createElement(shape.tag);
}

function update(node: ChildNode, shape: Shape | string): ChildNode {
  if (typeof shape === "string") {
    if (node.nodeValue !== shape) node.nodeValue = shape;
    return node;
  }
  const before = shown.get(node);
  if (before === shape) return node;
  const element = node as Element;
  for (const name of Object.keys({ ...before?.attributes, ...shape.attributes })) {
    const value = shape.attributes[name];
    if (name === "key" || value === before?.attributes[name]) continue;
    if (value === undefined || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : String(value));
  }
  updateChildren(element, shape.children);
  shown.set(node, shape);
  return node;
}
