import type ts from "typescript";
import { symbolOf } from "../convert/source_type_nodes.ts";
import type { TextChecks, Type } from "../../types/mod.ts";
import { constrained, isConstraint } from "../constraints/apply_constraints.ts";
import type { ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import { CONSTRAINT_TAGS, type Doc, docOf } from "../constraints/jsdoc.ts";
import { isContainer } from "../convert/builtin_types.ts";
import { isVirtual, serviceOfRemoteFile } from "../program/virtual_files.ts";

/*
 * To the checker `type Slug = string` is a string, so `Page<Slug>`, `Post["slug"]` and `Awaited<Slug>` have lost the
 * comment of Slug. In the same way `Partial<Page<string>>` and `Post["title"]` have lost the comments of properties. What
 * the checker does not lose are the parts of an intersection. So a file with such comments is read a second time as if it
 * said
 *
 *     type Slug = (string) & { readonly __cellMark0?: true };
 *     interface Post { title: (string) & { readonly __cellMark1?: true } }
 *
 * Slug and string remain assignable to each other, and the marker identifies the comment wherever the type ends up.
 * `merge_constraints.ts` merges the constraints found in this second pass into the first result.
 */

const MARK = "__cellMark";
const MENTION = new RegExp(`@(?:TJS-)?(?:check|type|asType|${CONSTRAINT_TAGS.join("|")})\\b`);

/**
 * The sources for the second type-checking pass, in which marker types preserve the JSDoc constraints that the checker
 * would lose.
 */
export interface MarkedTypes {
  /** The source texts by file, with each constrained type intersected with a numbered marker type. */
  readonly texts: ReadonlyMap<string, string>;
  /** The JSDoc comment that each marker type represents, by the marker's number. */
  readonly docs: readonly Doc[];
}

/**
 * Adds a marker type to each declaration whose JSDoc constraints the checker would lose. Returns undefined if there are
 * none, or only properties that no computed type uses.
 */
export function markTypes(context: ReadContext): MarkedTypes | undefined {
  const { compiler, source } = context;
  const texts = new Map<string, string>();
  const docs: Doc[] = [];
  const computing = new Set(source.ownFiles);
  let hasAlias = false;
  for (const file of source.program.getSourceFiles()) {
    const { fileName, text } = file;
    if (isVirtual(fileName) && serviceOfRemoteFile(fileName) === undefined || !MENTION.test(text)) continue;
    const insertions: Insertion[] = [];
    const visit = (node: ts.Node): void => {
      const doc = isMarkable(compiler, node) ? docOf(compiler, node) : undefined;
      if (doc?.tags.some(isConstraint) && isForgotten(context, node as Markable)) {
        insertions.push(...marking(context, node as Markable, `{ readonly ${MARK}${docs.length}?: true }`));
        docs.push(doc);
        hasAlias ||= compiler.isTypeAliasDeclaration(node);
      }
      compiler.forEachChild(node, visit);
    };
    visit(file);
    if (insertions.length === 0) continue;
    texts.set(fileName, withInsertions(text, insertions));
    computing.add(file);
  }
  const isNeeded = hasAlias || (docs.length > 0 && [...computing].some((file) => hasComputedTypes(context, file)));
  return isNeeded ? { texts, docs } : undefined;
}

type Markable =
  | ts.TypeAliasDeclaration
  | ts.PropertySignature
  | ts.PropertyDeclaration
  | ts.ParameterPropertyDeclaration;

/** A text to insert at an offset. */
interface Insertion {
  offset: number;
  text: string;
}

function isMarkable(compiler: typeof ts, node: ts.Node): node is Markable {
  return compiler.isTypeAliasDeclaration(node) || compiler.isPropertySignature(node) ||
    compiler.isPropertyDeclaration(node) || compiler.isParameterPropertyDeclaration(node, node.parent);
}

/**
 * Whether the type checker may lose a declaration's JSDoc comment. The comment is safe only on an alias of an object
 * type with properties, because the checker remembers such an alias.
 */
function isForgotten(context: ReadContext, declaration: Markable): boolean {
  if (!context.compiler.isTypeAliasDeclaration(declaration)) return true;
  const symbol = context.checker.getSymbolAtLocation(declaration.name);
  const type = symbol && context.checker.getDeclaredTypeOfSymbol(symbol);
  return type !== undefined &&
    (type.aliasSymbol !== symbol || (type.flags & context.compiler.TypeFlags.Object) === 0 ||
      isContainer(context, type));
}

/** Returns the insertions that intersect a declaration's type with a mark. An inferred type is written out first. */
function marking({ compiler, checker }: ReadContext, declaration: Markable, mark: string): Insertion[] {
  const { type, name } = declaration;
  if (type !== undefined) {
    return [{ offset: type.getStart(), text: "(" }, { offset: type.getEnd(), text: `) & ${mark}` }];
  }
  const inferred = checker.typeToString(
    checker.getTypeAtLocation(declaration),
    declaration,
    compiler.TypeFormatFlags.NoTruncation,
  );
  const { questionToken } = declaration as { questionToken?: ts.Node };
  return [{ offset: (questionToken ?? name).getEnd(), text: `: (${inferred}) & ${mark}` }];
}

function withInsertions(text: string, insertions: Insertion[]): string {
  let result = "";
  let copied = 0;
  for (const { offset, text: added } of insertions.sort((a, b) => a.offset - b.offset)) {
    result += text.slice(copied, offset) + added;
    copied = offset;
  }
  return result + text.slice(copied);
}

/**
 * Returns the parts of an intersection without the marker types that `markTypes` added, or undefined if it has none.
 */
export function unmarked(context: ReadContext, type: ts.IntersectionType): readonly ts.Type[] | undefined {
  if (context.marks === undefined) return undefined;
  const isMark = (part: ts.Type): boolean => {
    const properties = (part.flags & context.compiler.TypeFlags.Object) === 0 ? [] : part.getProperties();
    return properties.length > 0 && properties.every(({ name }) => name.startsWith(MARK));
  };
  const others = type.types.filter((part) => !isMark(part));
  return others.length > 0 && others.length < type.types.length ? others : undefined;
}

/** The prefix of internal names for marked types that lost their own name. Users never see them. */
export const NAMELESS = "(marked)";

/** Returns `type` with the JSDoc constraints that the marker types in the intersection `from` represent. */
export function withMarks(context: ReadContext, type: Type, from: ts.IntersectionType, place: Place): Type {
  let result = type;
  for (const part of context.marks === undefined ? [] : from.types) {
    if ((part.flags & context.compiler.TypeFlags.Object) === 0) continue;
    for (const { name } of context.checker.getPropertiesOfType(part)) {
      result = constrained(context, result, docOfMark(context.marks, name), place);
    }
  }
  return result;
}

/**
 * Returns the constraints on an index signature's keys, from the marker types that `markTypes` added to the key type.
 */
export function checksOfKey(context: ReadContext, key: ts.Type, place: Place): TextChecks {
  return key.isIntersection() ? textChecksOf(withMarks(context, { kind: "string" }, key, place)) : {};
}

/**
 * Returns the JSDoc comment that a marker property such as `__cellMark0` represents; undefined for any other property.
 */
export function docOfMark(marks: readonly Doc[] | undefined, property: string): Doc | undefined {
  return property.startsWith(MARK) ? marks?.[Number(property.slice(MARK.length))] : undefined;
}

/** Collects a string type's length bounds, pattern and `checks` into one `TextChecks` object. */
function textChecksOf(type: Type): TextChecks {
  if (type.kind !== "string") return {};
  const { kind: _, pattern, checks: { patterns = [], ...checks } = {}, ...lengths } = type;
  const all = [...(pattern === undefined ? [] : [pattern]), ...patterns];
  return { ...lengths, ...checks, ...(all.length === 0 ? {} : { patterns: all }) };
}

/**
 * Whether a file has types that the checker computes, such as `Partial<Post>`, `Post["title"]` or `typeof post.title`:
 * only there it can forget what a comment says of a property.
 */
function hasComputedTypes(context: ReadContext, file: ts.SourceFile): boolean {
  const { compiler } = context;
  const isAlias = (name: ts.Node): boolean =>
    ((symbolOf(context, name)?.flags ?? 0) & compiler.SymbolFlags.TypeAlias) !== 0;
  const isComputed = (node: ts.Node): boolean =>
    compiler.isIndexedAccessTypeNode(node) || compiler.isMappedTypeNode(node) || compiler.isConditionalTypeNode(node) ||
    compiler.isIntersectionTypeNode(node) || compiler.isTypeQueryNode(node) ||
    (compiler.isTypeReferenceNode(node) && node.typeArguments !== undefined && isAlias(node.typeName)) ||
    (compiler.isExpressionWithTypeArguments(node) && node.typeArguments !== undefined && isAlias(node.expression)) ||
    compiler.forEachChild(node, isComputed) === true;
  return isComputed(file);
}
