import type { ObjectShape, Operation, Shape } from "./intermediate_model.ts";

/**
 * Returns the objects that occur both in a result and in an argument. Only they need room for the fields of a newer
 * release, because the languages with structs accept no value of one type as another.
 */
export function carriersOf(methods: readonly Operation[]): ObjectShape[] {
  const received = reachedFrom(methods.map(({ result }) => result));
  const sent = reachedFrom(methods.flatMap(({ params }) => params.map(({ shape }) => shape)));
  // An index signature holds further properties anyway.
  return [...received.intersection(sent)].filter((shape) => shape.kind === "object").filter(({ index }) => !index);
}

function reachedFrom(roots: readonly Shape[]): Set<Shape> {
  const reached = new Set(roots);
  for (const shape of reached) for (const part of partsOf(shape)) if (part !== undefined) reached.add(part);
  return reached;
}

function partsOf(shape: Shape): (Shape | undefined)[] {
  switch (shape.kind) {
    case "list":
      return [shape.items];
    case "map":
      return [shape.value];
    case "nullable":
    case "recursive":
      return [shape.of];
    case "object":
      return [...shape.fields.map((field) => field.shape), shape.index];
    case "tuple":
      return [...shape.fields.map((field) => field.shape), shape.rest];
    case "union":
      return shape.variants.map((variant) => variant.shape);
    default:
      return [];
  }
}
