import type ts from "typescript";
import { INTEGER_RANGES } from "../../document/mod.ts";
import { formatOf } from "../../types/mod.ts";
import type { ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import type { Doc } from "./jsdoc.ts";
import { constraintNamed } from "./tag_name_suggestions.ts";

/** The property by which typia's types carry constraints, as in `string & tags.Format<"uuid">`. */
export const TYPE_TAG = "typia.tag";

/**
 * Converts the typia tags in an intersection, such as `tags.Format<"uuid">`, to an equivalent JSDoc comment; undefined
 * if there are none. These constraints are not part of fingerprints.
 */
export function docOfTypeTags(context: ReadContext, type: ts.IntersectionType, place: Place): Doc | undefined {
  const constraints = type.types.flatMap((part) => {
    const tag = part.getProperty(TYPE_TAG);
    return tag === undefined ? [] : constraintsOf(context, context.checker.getTypeOfSymbol(tag));
  });
  if (constraints.length === 0) return undefined;
  const file = place.node.getSourceFile();
  const offset = place.node.getStart(file);
  const tags = constraints.map(([name, value]) =>
    // Keep a format that Cell does not enforce as a `format` tag, so that it causes the same warning as it would in a
    // JSDoc comment.
    name === "format" && formatOf(value) === undefined
      ? { name, text: value, offset }
      : { name: "check", text: `${name} ${value}`, offset }
  );
  return { description: "", tags, file };
}

/** Returns the JSON Schema keywords and values that a typia tag type represents. */
function constraintsOf({ checker }: ReadContext, tag: ts.Type): [name: string, value: string][] {
  const { value, schema } = propertiesOf(checker, checker.getNonNullableType(tag));
  const range = value?.isStringLiteral() ? rangeOf(value.value) : [];
  const keywords = schema === undefined ? {} : propertiesOf(checker, checker.getNonNullableType(schema));
  const constraints = Object.entries(keywords).flatMap(([name, keyword]): [string, string][] => {
    const text = keyword.isStringLiteral() || keyword.isNumberLiteral()
      ? String(keyword.value)
      : checker.typeToString(keyword);
    if (name === "type") return text === "integer" ? [["multipleOf", "1"]] : [];
    return constraintNamed(name) === name ? [[name, text]] : [];
  });
  return [...range, ...constraints];
}

/** The bounds of a type such as `tags.Type<"uint32">`. */
function rangeOf(name: string): [name: string, value: string][] {
  const format = name.replace("uint", "u").replace("int", "i");
  if (!Object.hasOwn(INTEGER_RANGES, format)) return [];
  const [least, greatest] = INTEGER_RANGES[format as keyof typeof INTEGER_RANGES];
  return [["minimum", String(least)], ["maximum", String(greatest)]];
}

function propertiesOf(checker: ts.TypeChecker, type: ts.Type): { [name: string]: ts.Type } {
  return Object.fromEntries(
    checker.getPropertiesOfType(type).map((property) => [property.name, checker.getTypeOfSymbol(property)]),
  );
}
