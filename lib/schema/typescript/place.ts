import type ts from "typescript";

/** The location of a type within a signature. */
export interface Place {
  /** The path for error messages, such as `save → args[0].options`. */
  path: string;
  /** The nearest declaration in a file that the user wrote: where an editor should jump to. */
  node: ts.Node;
  /** The number of anonymous types that enclose this type. */
  depth: number;
  /** The number of instantiations of each generic type that enclose this type. */
  generics?: ReadonlyMap<ts.Symbol, number>;
}

/** Returns the location of a nested type, with `step` appended to the path. */
export function inside(place: Place, step: string, node?: ts.Node): Place {
  return { ...place, path: place.path + step, node: node ?? place.node, depth: place.depth + 1 };
}
