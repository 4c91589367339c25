import { type Definition, formatOf, FORMATS, resolve, type Type, typeText } from "../../types/mod.ts";
import { BadConstraint } from "./constraint_values.ts";
import { isOwnFile, type ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import { UNREADABLE } from "../problem_list.ts";
import { narrowed } from "./fingerprinted_constraints.ts";
import { possible, withCheck } from "./unfingerprinted_constraints.ts";
import { type ConstraintTag, type Doc, type DocTag, isCounted } from "./jsdoc.ts";
import { constraintNamed, remedyFor } from "./tag_name_suggestions.ts";

/** The kinds of types that each tag applies to, and their description for errors. */
const FITS: { [Tag in ConstraintTag]: { kinds: Type["kind"][]; text: string } } = {
  minimum: { kinds: ["number", "integer", "bigint"], text: "numbers and bigints" },
  maximum: { kinds: ["number", "integer", "bigint"], text: "numbers and bigints" },
  minLength: { kinds: ["string", "bytes"], text: "strings and Uint8Array" },
  maxLength: { kinds: ["string", "bytes"], text: "strings and Uint8Array" },
  pattern: { kinds: ["string"], text: "strings" },
  minItems: { kinds: ["array", "set", "map"], text: "arrays, sets and maps" },
  maxItems: { kinds: ["array", "set", "map"], text: "arrays, sets and maps" },
  exclusiveMinimum: { kinds: ["number", "integer", "bigint"], text: "numbers and bigints" },
  exclusiveMaximum: { kinds: ["number", "integer", "bigint"], text: "numbers and bigints" },
  multipleOf: { kinds: ["number", "integer", "bigint"], text: "numbers and bigints" },
  format: { kinds: ["string"], text: "strings" },
  uniqueItems: { kinds: ["array", "set"], text: "arrays" },
  minProperties: { kinds: ["object"], text: "objects" },
  maxProperties: { kinds: ["object"], text: "objects" },
};

/** A constraint from a JSDoc tag. */
interface Constraint {
  tag: ConstraintTag;
  text: string;
  /** Whether the constraint is enforced without being part of the schema's fingerprint. */
  isFurther: boolean;
}

/** The type with the constraints of a comment added to it; malformed and misplaced ones become problems. */
export function constrained(context: ReadContext, type: Type, doc: Doc | undefined, place: Place): Type {
  let result = type;
  for (const tag of doc?.tags ?? []) {
    try {
      const constraint = constraintOf(context, doc!, tag, place.path);
      if (constraint !== undefined) result = withConstraint(context, result, constraint, place);
    } catch (error) {
      if (!(error instanceof BadConstraint)) throw error;
      reportAt(context, doc!, tag, place.path, error.message);
    }
  }
  return result;
}

/** Returns a tag's constraint. Undefined if it has none, or has one that is not enforced, which gets a warning. */
function constraintOf(context: ReadContext, doc: Doc, tag: DocTag, path: string): Constraint | undefined {
  const { name, text } = tag;
  // Generated declarations of other services use `@check` for constraints that are not part of fingerprints.
  const [, checked, value] = name === "check" ? /^([A-Za-z]+)\s*(.*)$/s.exec(text) ?? [] : [];
  if (checked !== undefined) {
    const known = constraintNamed(checked);
    return known && { tag: known, text: value!, isFurther: true };
  }
  if (isIntegerType(tag)) return { tag: "multipleOf", text: "1", isFurther: true };
  const known = constraintNamed(name);
  const remedy = remedyFor(name);
  if (remedy !== undefined) warnAt(context, doc, tag, path, `@${name} is not enforced; ${remedy}`);
  if (known === undefined) return undefined;
  if (known !== name) throw new BadConstraint(`there is no @${name}; write @${known}`);
  const isFurther = !isCounted(known);
  if (!isFurther) return { tag: known, text, isFurther };
  const [firstLine = ""] = text.split("\n", 1);
  // Use only the first word of a `@format` tag, since a description may follow it.
  const line = (known === "format" ? firstLine.trim().split(/\s/, 1)[0]! : firstLine).trim();
  // Code formatters mark files with an empty `@format` tag.
  if (known === "format" && line === "") return undefined;
  if (known === "format" && formatOf(line) === undefined) {
    const formats = Object.keys(FORMATS).join(", ");
    warnAt(context, doc, tag, path, `@format ${line} is not enforced; the formats are ${formats}`);
    return undefined;
  }
  return { tag: known, text: line, isFurther };
}

/** Whether a tag constrains values. */
export function isConstraint(tag: DocTag): boolean {
  return tag.name === "check" || isIntegerType(tag) || constraintNamed(tag.name) !== undefined;
}

/** Whether a tag is `@type integer` or a variant of it. TypeScript has no integer type. */
function isIntegerType({ name, text }: DocTag): boolean {
  return (name === "type" || name === "asType") && /^\{?integer\}?$/.test(text.split("\n", 1)[0]!.trim());
}

/** Reports constraints where nothing can be constrained. */
export function refuseConstraints(context: ReadContext, doc: Doc | undefined, path: string, where: string): void {
  for (const tag of doc?.tags ?? []) {
    if (constraintNamed(tag.name) === undefined || (tag.name === "format" && tag.text === "")) continue;
    reportAt(
      context,
      doc!,
      tag,
      path,
      `@${tag.name} has no effect on ${where}; write it at a property or a type alias`,
    );
  }
}

/** Reports a problem with a tag, unless the tag is in an npm package, whose comments may be meant for other tools. */
function reportAt(context: ReadContext, doc: Doc, tag: DocTag, path: string, message: string): void {
  if (!isOwnFile(context, doc.file)) return;
  context.problems.addAt(doc.file, tag.offset, tag.name.length + 1, { path, message });
}

function warnAt(context: ReadContext, doc: Doc, tag: DocTag, path: string, message: string): void {
  if (!isOwnFile(context, doc.file)) return;
  const { problems } = context;
  problems.addAt(doc.file, tag.offset, tag.name.length + 1, { path, message }, problems.warnings);
}

/** Returns `type` with a constraint added. In a union, it applies to the members of a suitable kind. */
function withConstraint(context: ReadContext, type: Type, constraint: Constraint, place: Place): Type {
  const { tag, text, isFurther } = constraint;
  const { definitions } = context;
  const apply = (part: Type): Type | undefined => {
    const target = definitions.isComplete(part) ? resolve(part, definitions.types) : part;
    if (target.kind === "union") {
      const members = target.members.map((member) => [member, apply(member)] as const);
      if (members.every(([, changed]) => changed === undefined)) return undefined;
      return { kind: "union", members: members.map(([member, changed]) => changed ?? member) };
    }
    if (target.kind === "ref" && isFurther) return narrowedLater(context, target, constraint, place);
    if (FITS[tag].kinds.includes(target.kind)) {
      return isFurther ? withCheck(target, tag, text) : possible(narrowed(target, tag, text));
    }
    // A Date already satisfies the date and time formats.
    return tag === "format" && target.kind === "date" && /^(date|time)/.test(text) ? target : undefined;
  };
  const result = apply(type);
  // Report nothing for an unreadable type, whose own error is reported elsewhere.
  if (result === undefined && type === UNREADABLE) return type;
  if (result === undefined) {
    throw new BadConstraint(`@${tag} is for ${FITS[tag].text}, found ${typeText(type, definitions.types)}`);
  }
  return result;
}

/** Defines a constrained version of a named type that has not been read yet. */
function narrowedLater(context: ReadContext, name: Type & { kind: "ref" }, constraint: Constraint, place: Place): Type {
  const { definitions, problems } = context;
  const body = (): Definition => {
    const type = resolve(name, definitions.types);
    try {
      return { type: withConstraint(context, type, constraint, place) };
    } catch (error) {
      if (!(error instanceof BadConstraint)) throw error;
      problems.add(place, error.message, "");
      return { type };
    }
  };
  return definitions.define({}, name.name, body, true);
}
