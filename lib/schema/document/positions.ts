import { partsOf, resolve, type ResolvedType, type Schema, type Type } from "../types/mod.ts";
import { fingerprint, sortedByName } from "./fingerprint.ts";

const known = new WeakMap<Schema, string>();

/**
 * Returns the fingerprint of the names that a schema gives to positions: those of parameters, and the labels of tuples.
 * Within one species, two schemas with the same fingerprint mean the same by every position. If it differs, a name has
 * either changed or moved, and only a comparison tells which.
 */
export function positionsOf(schema: Schema): string {
  let positions = known.get(schema);
  if (positions === undefined) {
    const methods = Object.values(sortedByName(schema.methods));
    // The name of a method's only parameter has nowhere to move.
    const names = methods.map(({ params }) => params.length > 1 ? params.map(({ name }) => name) : []);
    const roots = methods.flatMap(({ params, result }) => [...params.map(({ type }) => type), result]);
    known.set(schema, positions = fingerprint(JSON.stringify([names, labelGraph(roots, schema)])));
  }
  return positions;
}

/** Describes where each labelled tuple stands: as the labels and the numbered parts of every type. Empty without labels. */
function labelGraph(roots: readonly Type[], { types }: Schema): unknown[] {
  const numbers = new Map<ResolvedType, number>();
  const numberOf = (written: Type): number => {
    const type = resolve(written, types);
    if (!numbers.has(type)) numbers.set(type, numbers.size);
    return numbers.get(type)!;
  };
  const graph: unknown[] = [roots.map(numberOf)];
  let hasLabels = false;
  for (const type of numbers.keys()) {
    const labels = type.kind === "tuple" ? type.items.map(({ label }) => label) : [];
    hasLabels ||= labels.some((label) => label !== undefined);
    const sorted = type.kind === "object" ? { ...type, properties: sortedByName(type.properties) } : type;
    graph.push([labels, partsOf(sorted).map(numberOf)]);
  }
  return hasLabels ? graph : [];
}
