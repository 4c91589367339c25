import type ts from "typescript";
import type { Type } from "../../types/mod.ts";
import type { ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";

/** Converts a template literal type such as `user-${number}`, or a union of them, to a string with a pattern. */
export function convertTemplates(context: ReadContext, types: readonly ts.Type[], place: Place): Type {
  const patterns: string[] = [];
  for (const type of types) {
    const pattern = patternOfText(context, type);
    if (pattern === undefined) {
      const text = context.checker.typeToString(type);
      return context.problems.refuse(place, `${text} has no regular expression`, "write string with a @pattern");
    }
    patterns.push(pattern);
  }
  return { kind: "string", pattern: patterns.length === 1 ? `^${patterns[0]}$` : `^(?:${patterns.join("|")})$` };
}

/** Returns the unanchored regular expression for a string type, or for a type interpolated into a template literal. */
export function patternOfText(context: ReadContext, type: ts.Type): string | undefined {
  const { TypeFlags } = context.compiler;
  if (type.flags & TypeFlags.String) return "[^]*";
  if (type.flags & TypeFlags.Number) return "-?\\d+(?:\\.\\d+)?(?:e[+-]?\\d+)?";
  if (type.flags & TypeFlags.BigInt) return "-?\\d+";
  if (type.flags & TypeFlags.Boolean) return "(?:true|false)";
  if (type.isStringLiteral()) return escaped(type.value);
  if (type.isUnion()) {
    const parts = type.types.map((member) => patternOfText(context, member));
    return parts.includes(undefined) ? undefined : `(?:${parts.join("|")})`;
  }
  if ((type.flags & TypeFlags.TemplateLiteral) === 0) return undefined;
  const { texts, types } = type as ts.TemplateLiteralType;
  const parts = types.map((part) => patternOfText(context, part));
  if (parts.includes(undefined)) return undefined;
  return texts.map((text, index) => escaped(text) + (parts[index] ?? "")).join("");
}

function escaped(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
}
