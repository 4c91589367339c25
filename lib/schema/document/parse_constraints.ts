import {
  bounds,
  count,
  decimal,
  fail,
  type Fields,
  flag,
  itemBounds,
  lengths,
  list,
  number,
  record,
  text,
} from "./field_parsers.ts";
import {
  type Annotations,
  type BigintChecks,
  DOC_LENGTH_MAX,
  EXAMPLES_MAX,
  type ItemChecks,
  type LengthBounds,
  NAME_LENGTH_MAX,
  type NumberChecks,
  type ObjectChecks,
  PATTERN_LENGTH_MAX,
  PATTERNS_MAX,
  type TextChecks,
} from "../types/mod.ts";

/**
 * Parses a type's constraints, the field `checks`, with `read`. Returns `{ checks }`, or an empty object if the type
 * has none.
 */
function checks<T extends object>(fields: Fields, path: string, read: (checks: Fields, path: string) => T) {
  if (fields["checks"] === undefined) return {};
  const at = `${path}.checks`;
  const found = read(record(fields["checks"], at), at);
  return Object.keys(found).length === 0 ? {} : { checks: found };
}

export function numberChecks(fields: Fields, path: string): { checks?: NumberChecks } {
  return checks(fields, path, (given, at) => {
    const { multipleOf } = number(given, "multipleOf", at);
    if (multipleOf !== undefined && multipleOf <= 0) {
      throw fail(`${at}.multipleOf`, "expected a number above 0", multipleOf);
    }
    return {
      ...bounds(given, at),
      ...number(given, "exclusiveMinimum", at),
      ...number(given, "exclusiveMaximum", at),
      ...(multipleOf === undefined ? {} : { multipleOf }),
    };
  });
}

export function bigintChecks(fields: Fields, path: string): { checks?: BigintChecks } {
  return checks(fields, path, (given, at) => {
    const { multipleOf } = decimal(given, "multipleOf", at);
    if (multipleOf !== undefined && BigInt(multipleOf) <= 0n) {
      throw fail(`${at}.multipleOf`, "expected an integer above 0", multipleOf);
    }
    return {
      ...decimal(given, "minimum", at),
      ...decimal(given, "maximum", at),
      ...decimal(given, "exclusiveMinimum", at),
      ...decimal(given, "exclusiveMaximum", at),
      ...(multipleOf === undefined ? {} : { multipleOf }),
    };
  });
}

export function textChecks(fields: Fields, path: string): { checks?: TextChecks } {
  return checks(fields, path, readText);
}

function readText(given: Fields, path: string): TextChecks {
  const { patterns, format } = given;
  return {
    ...(patterns === undefined ? {} : {
      patterns: list(patterns, `${path}.patterns`, PATTERNS_MAX, (item, at) => text(item, at, PATTERN_LENGTH_MAX)),
    }),
    ...lengths(given, path),
    ...(format === undefined ? {} : { format: text(format, `${path}.format`, NAME_LENGTH_MAX) }),
  };
}

export function bytesChecks(fields: Fields, path: string): { checks?: LengthBounds } {
  return checks(fields, path, lengths);
}

export function itemChecks(fields: Fields, path: string): { checks?: ItemChecks } {
  return checks(fields, path, (given, at) => ({ ...itemBounds(given, at), ...flag(given, "uniqueItems", at) }));
}

export function objectChecks(fields: Fields, path: string): { checks?: ObjectChecks } {
  return checks(fields, path, (given, at) => ({
    ...count(given, "minProperties", at),
    ...count(given, "maxProperties", at),
    ...(given["propertyNames"] === undefined
      ? {}
      : { propertyNames: readText(record(given["propertyNames"], `${at}.propertyNames`), `${at}.propertyNames`) }),
  }));
}

/** Reads the annotations of a doc comment other than its description, such as `title`. */
export function annotations(fields: Fields, path: string): Annotations {
  const line = <K extends string>(name: K): { [key in K]?: string } =>
    (fields[name] === undefined ? {} : { [name]: text(fields[name], `${path}.${name}`, DOC_LENGTH_MAX) }) as {
      [key in K]?: string;
    };
  return {
    ...line("title"),
    ...line("deprecated"),
    ...line("default"),
    ...(fields["examples"] === undefined ? {} : {
      examples: list(
        fields["examples"],
        `${path}.examples`,
        EXAMPLES_MAX,
        (item, at) => text(item, at, DOC_LENGTH_MAX),
      ),
    }),
  };
}
