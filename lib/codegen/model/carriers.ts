import { type ObjectShape, type Operation, partsOf, type Shape } from "./intermediate_model.ts";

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
  for (const shape of reached) for (const part of partsOf(shape)) reached.add(part);
  return reached;
}
