import type ts from "typescript";
import type { ReadContext } from "../read_context.ts";
import { type Doc, docOf } from "./jsdoc.ts";

/**
 * Returns the JSDoc comments whose constraints apply to a property. A property of an intersection gets those of every
 * object that declares it; one derived from a union, as by `Omit<A | B, "id">`, gets only the constraints that all
 * members share. Returns none in the schema reader's second pass, where marker properties carry the constraints
 * (`../constraint_recovery/mark_constrained_types.ts`). `first` is the declaration that describes the property, and
 * `doc` is its comment.
 */
export function docsOfConstraints(
  context: ReadContext,
  property: ts.Symbol,
  type: ts.Type,
  first: ts.Declaration | undefined,
  doc: Doc | undefined,
): Doc[] {
  const { compiler, marks } = context;
  if (marks !== undefined || first === undefined) return [];
  const others = (property.declarations ?? []).filter((declaration) => declaration !== first);
  if (doc === undefined && others.length === 0) return [];
  const isSame = (declaration: ts.Declaration): boolean => sameType(context, type, declaration);
  if (isFromUnion(property)) {
    const docs = [doc, ...others.map((other) => docOf(compiler, other))];
    return docs.includes(undefined) || ![first, ...others].every(isSame) ? [] : [sharedDoc(docs as Doc[])];
  }
  const isRetyped = doc !== undefined && isMapped(context, property) && !isSame(first);
  const docs = [isRetyped ? undefined : doc, ...others.filter(isSame).map((other) => docOf(compiler, other))];
  return docs.filter((one) => one !== undefined);
}

/** Returns the first of several JSDoc comments, keeping only the tags that all the comments share. */
function sharedDoc([first, ...others]: readonly Doc[]): Doc {
  const isShared = ({ name, text }: Doc["tags"][number]): boolean =>
    others.every(({ tags }) => tags.some((tag) => tag.name === name && tag.text === text));
  return { ...first!, tags: first!.tags.filter(isShared) };
}

/** The compiler's internal record of where a synthetic property came from. */
interface Origin {
  links?: { syntheticOrigin?: ts.Symbol; containingType?: ts.Type };
}

function isFromUnion(property: ts.Symbol): boolean {
  const { syntheticOrigin, containingType } = (property as Origin).links ?? {};
  return syntheticOrigin === undefined ? containingType?.isUnion() === true : isFromUnion(syntheticOrigin);
}

/**
 * Whether a mapped type derived a property from another. `{ [K in keyof T]: boolean }` keeps the comments of T, whose
 * constraints then describe a different type. This uses a private API of the compiler.
 */
function isMapped(context: ReadContext, property: ts.Symbol): boolean {
  const { getCheckFlags, CheckFlags } = context.compiler as unknown as {
    getCheckFlags(symbol: ts.Symbol): number;
    CheckFlags: { Mapped: number };
  };
  return (getCheckFlags(property) & CheckFlags.Mapped) !== 0;
}

function sameType(context: ReadContext, type: ts.Type, declaration: ts.Declaration): boolean {
  const { checker } = context;
  const original = checker.getTypeAtLocation(declaration);
  return checker.getNonNullableType(type) === checker.getNonNullableType(original);
}
