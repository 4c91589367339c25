import { type Definitions, partsOf, type Type } from "../../schema/mod.ts";

/** The references by which a type is an item of itself with no object in between, as in `type Json = string | Json[]`. */
export function listCycleRefs(types: Definitions): ReadonlySet<Type> {
  const reached = (start: Type, followsRefs: boolean): Type[] => {
    const found = new Set([start]);
    for (const type of found) {
      if (type.kind === "ref" && followsRefs) found.add(types[type.name]!.type);
      else if (type.kind !== "object") { for (const part of partsOf(type)) found.add(part); }
    }
    return [...found];
  };
  return new Set(
    Object.values(types).flatMap(({ type: whole }) =>
      reached(whole, false)
        .filter(({ kind }) => kind !== "union")
        .flatMap((container) => reached(container, false).slice(1))
        .filter((item) => item.kind === "ref" && reached(item, true).includes(whole))
    ),
  );
}
