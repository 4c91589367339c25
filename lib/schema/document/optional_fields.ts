/** The optional fields of the parts of a schema document, as tables for `optional`. */
import { DOC_LENGTH_MAX, EXAMPLES_MAX, PATTERN_LENGTH_MAX, PATTERNS_MAX } from "../types/mod.ts";
import {
  count,
  decimal,
  fail,
  flag,
  type Found,
  list,
  nameText,
  number,
  optional,
  type Reader,
  type Readers,
  text,
} from "./field_parsers.ts";

/** Validates the text of a doc comment or of one of its tags. */
export const doc = text(DOC_LENGTH_MAX);

/** A doc comment: its description and its annotations. */
export const ABOUT = { doc, title: doc, deprecated: doc, default: doc, examples: list(EXAMPLES_MAX, doc) };

/** The options of a method. */
export const METHOD = {
  resultStream: flag,
  idempotent: flag,
  pure: flag,
  macro: flag,
  timeoutMs: number,
  on: nameText,
};

/** The syntax of a pattern is checked later. */
const pattern = text(PATTERN_LENGTH_MAX);
const LENGTHS = { minLength: count, maxLength: count };
const COUNTS = { minItems: count, maxItems: count };
const TEXT_CHECKS = { patterns: list(PATTERNS_MAX, pattern), ...LENGTHS, format: nameText };

/** The constraints of each kind of type. */
export const CONSTRAINTS = {
  number: numeric(number, "a number"),
  bigint: numeric(decimal, "an integer"),
  string: { pattern, ...LENGTHS, checks: checks(TEXT_CHECKS) },
  bytes: { ...LENGTHS, checks: checks(LENGTHS) },
  collection: { ...COUNTS, checks: checks({ ...COUNTS, uniqueItems: flag }) },
  object: {
    checks: checks({
      minProperties: count,
      maxProperties: count,
      propertyNames: (value, path) => optional(value, path, TEXT_CHECKS),
    }),
  },
};

function numeric<Bound extends number | string>(bound: Reader<Bound>, what: string) {
  const bounds = { minimum: bound, maximum: bound };
  const multipleOf: Reader<Bound> = (value, path) => {
    const step = bound(value, path);
    if (Number(step) <= 0) throw fail(path, `expected ${what} above 0`, step);
    return step;
  };
  return { ...bounds, checks: checks({ ...bounds, exclusiveMinimum: bound, exclusiveMaximum: bound, multipleOf }) };
}

/** The reader of the field `checks`, which is left out if it has no constraint. */
function checks<Table extends Readers>(readers: Table): Reader<Found<Table> | undefined> {
  return (value, path) => {
    const found = optional(value, path, readers);
    return Object.keys(found).length === 0 ? undefined : found;
  };
}
