import type ts from "typescript";
import type { TextChecks, Type } from "../../types/mod.ts";
import { meansUnknown } from "./any_type.ts";
import { ownNode, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { UNREADABLE } from "../problem_list.ts";
import { checksOfKey } from "../constraint_recovery/mark_constrained_types.ts";
import { patternOfText } from "./template_literals.ts";
import { annotationOf, type Written } from "./source_type_nodes.ts";

/** The index signature of an object type. */
export interface Index {
  index?: Type;
  /** The constraints on the keys, from number keys, template literals and constrained aliases. */
  checks?: { propertyNames: TextChecks };
}

/** The index signatures of a type as one. `recordValue` is the node of T in `Record<string, T>`. */
export function indexOf(context: ReadContext, type: ts.Type, place: Place, recordValue: Written): Index {
  const { compiler, checker, problems } = context;
  const { TypeFlags } = compiler;
  const infos = checker.getIndexInfosOfType(type).filter((info) => (info.type.flags & TypeFlags.Never) === 0);
  const isText = ({ keyType }: ts.IndexInfo): boolean => (unbranded(context, keyType).flags & TypeFlags.String) !== 0;
  const text = infos.find(isText);
  // A number index beside a string index adds nothing: the keys are strings on the wire.
  const counted = text === undefined ? infos : infos.filter(({ keyType }) => (keyType.flags & TypeFlags.Number) === 0);
  const [first, ...others] = counted;
  if (first === undefined) return {};
  const patterns = counted.map(({ keyType }) => patternOfText(context, unbranded(context, keyType)));
  for (const [index, { keyType, declaration }] of counted.entries()) {
    if (patterns[index] !== undefined) continue;
    problems.add(
      inside(place, "", declaration && ownNode(context, declaration)),
      `keys of type ${checker.typeToString(keyType)} cannot be written as strings`,
      "write Record<string, ...>, or a Map for keys that are no strings",
    );
    return { index: UNREADABLE };
  }
  const different = others.find((info) => info.type !== first.type);
  if (different !== undefined) {
    const [one, other] = [first, different].map(({ keyType }) => checker.typeToString(keyType));
    problems.add(
      inside(place, "", different.declaration && ownNode(context, different.declaration)),
      `the values under ${one} and those under ${other} have different types`,
      "put them into objects of their own",
    );
    return { index: UNREADABLE };
  }
  const written = annotationOf(first.declaration) ?? recordValue;
  const isAny = (first.type.flags & TypeFlags.Any) !== 0;
  const index: Type = isAny && meansUnknown(context, written, true)
    ? { kind: "unknown" }
    : context.convertType(context, first.type, inside(place, "[string]"), written);
  // Apply a key type's constraints only if it is the only index signature. Otherwise a key may belong to another one.
  const marked = others.length === 0 ? checksOfKey(context, first.keyType, place) : {};
  const names = text !== undefined ? marked : withPattern(marked, `^(?:${patterns.join("|")})$`);
  return { index, ...(Object.keys(names).length === 0 ? {} : { checks: { propertyNames: names } }) };
}

function withPattern(checks: TextChecks, pattern: string): TextChecks {
  return { ...checks, patterns: [pattern, ...checks.patterns ?? []] };
}

/** The primitive in a type such as `string & { __brand: "UserId" }`. */
function unbranded({ compiler }: ReadContext, type: ts.Type): ts.Type {
  const primitives = compiler.TypeFlags.StringLike | compiler.TypeFlags.NumberLike;
  return type.isIntersection() ? type.types.find(({ flags }) => (flags & primitives) !== 0) ?? type : type;
}
