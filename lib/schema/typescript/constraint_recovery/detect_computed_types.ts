import type ts from "typescript";
import type { ReadContext } from "../read_context.ts";
import { symbolOf } from "../convert/source_type_nodes.ts";

/**
 * Whether a file has types that the checker computes, such as `Partial<Post>`, `Post["title"]` or `typeof post.title`:
 * only there it can forget what a comment says of a property.
 */
export function hasComputedTypes(context: ReadContext, file: ts.SourceFile): boolean {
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
