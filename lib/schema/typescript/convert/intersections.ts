import type ts from "typescript";
import type { BigintFormat, IntegerFormat, Type } from "../../types/mod.ts";
import { isBrand } from "./branded_types.ts";
import type { ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertProperties } from "./objects.ts";
import { isContainer } from "./builtin_types.ts";
import type { Written } from "./source_type_nodes.ts";

/** The property by which sdk/cell.d.ts tells its number types from a plain `number`. */
const FLAVOUR_PROPERTY = "__cellNumber";

/**
 * Converts an intersection. A branded primitive or container becomes that primitive or container. Objects merge into
 * one object with all their properties.
 */
export function convertIntersection(
  context: ReadContext,
  type: ts.IntersectionType,
  place: Place,
  written: Written,
): Type {
  const { compiler, checker, problems } = context;
  const { TypeFlags } = compiler;
  const primitives = TypeFlags.StringLike | TypeFlags.NumberLike | TypeFlags.BigIntLike | TypeFlags.BooleanLike;
  const primitive = type.types.find((part) => part.flags & primitives);
  if (primitive !== undefined) {
    return flavoured(context, type) ?? context.convertType(context, primitive, place);
  }
  const containers = type.types.filter((part) => isContainer(context, part));
  if (containers.length === 0) return convertProperties(context, type, place);
  const extra = type.types.find((part) => !containers.includes(part) && !isBrand(context, part));
  if (extra !== undefined) {
    return problems.refuse(
      place,
      `${checker.typeToString(containers[0]!)} cannot carry the properties of ${
        checker.typeToString(extra)
      } across the wire`,
      "put both into an object, each in its own property",
    );
  }
  // `string[] & unknown[]` is string[].
  const narrowest = containers.find((part) => containers.every((other) => checker.isTypeAssignableTo(part, other)));
  if (narrowest !== undefined) {
    return context.convertType(context, narrowest, place, containers.length === 1 ? written : undefined);
  }
  const items = checker.getIndexTypeOfType(type, compiler.IndexKind.Number);
  if (items !== undefined && containers.every((part) => checker.isArrayType(part))) {
    return { kind: "array", items: context.convertType(context, items, inside(place, "[]")) };
  }
  const texts = containers.map((part) => checker.typeToString(part));
  return problems.refuse(place, `no value is both ${texts.join(" and ")}`, "write the type of the values");
}

/** The number format of `import type { u8 } from "cell"`, however the type got here. */
function flavoured(context: ReadContext, type: ts.IntersectionType): Type | undefined {
  const property = context.checker.getPropertyOfType(type, FLAVOUR_PROPERTY);
  if (property === undefined) return undefined;
  const flavour = context.checker.getNonNullableType(context.checker.getTypeOfSymbol(property));
  if (!flavour.isStringLiteral()) return undefined;
  // A literal type stays a literal, because it is more specific than its number format.
  if (type.types.some((part) => part.isLiteral())) return undefined;
  switch (flavour.value) {
    case "f32":
      return { kind: "number", format: "f32" };
    case "i64":
    case "u64":
      return { kind: "bigint", format: flavour.value as BigintFormat };
    default:
      return { kind: "integer", format: flavour.value as IntegerFormat };
  }
}
