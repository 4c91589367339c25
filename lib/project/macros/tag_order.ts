import type ts from "typescript";
import type { Tag, TaggedType } from "./find_tags.ts";

/** The order in which tags apply. */
export interface TagOrder {
  tags: Tag[];
  /** For each tagged type, itself and the tagged types that it may contain. */
  parts: ReadonlyMap<TaggedType, ReadonlySet<TaggedType>>;
}

/**
 * Orders each type's tags after those of the types that it mentions. Mutually recursive types are interleaved: all
 * first tags, then all second tags. The order of related tags does not depend on which file the command names.
 */
export function orderTags(
  compiler: typeof ts,
  types: readonly TaggedType[],
  imports: ReadonlyMap<string, readonly string[]>,
  parse: (file: string) => ts.SourceFile,
): TagOrder {
  const parts = new Map<TaggedType, Set<TaggedType>>();
  for (const [file, own] of Map.groupBy(types, (type) => type.file)) {
    const files = new Set([file]);
    for (const one of files) for (const next of imports.get(one) ?? []) files.add(next);
    const candidates = types.filter((type) => files.has(type.file));
    const mentions = mentionsIn(compiler, candidates.length === 1 ? [] : [...files].map(parse));
    for (const type of own) {
      const names = new Set([type.name]);
      for (const name of names) for (const next of mentions.get(name) ?? []) names.add(next);
      parts.set(type, new Set(candidates.filter(({ name }) => names.has(name))));
    }
  }
  // Sort by the number of tagged types that each type contains (`parts`). This gives a topological order, because a
  // type contains more of them than any type that it mentions, except in a cycle.
  const tags = types.flatMap((type) => type.tags).sort((a, b) =>
    parts.get(a.on)!.size - parts.get(b.on)!.size ||
    roundOf(parts, a) - roundOf(parts, b) ||
    (a.on.file === b.on.file ? a.on.declaration.pos - b.on.declaration.pos : a.on.file < b.on.file ? -1 : 1)
  );
  return { tags, parts };
}

/**
 * Returns a tag's index on its type if the type is in a cycle. Otherwise returns 0, so that the type's tags stay
 * together.
 */
function roundOf(parts: TagOrder["parts"], tag: Tag): number {
  const isInCycle = [...parts.get(tag.on)!].some((part) => part !== tag.on && parts.get(part)!.has(tag.on));
  return isInCycle ? tag.on.tags.indexOf(tag) : 0;
}

/** For each name that the files declare or import, the names in its declarations. Equal names of two files count as one. */
function mentionsIn(compiler: typeof ts, sources: readonly ts.SourceFile[]): Map<string, Set<string>> {
  const mentions = new Map<string, Set<string>>();
  const visit = (node: ts.Node, into: Set<string> | undefined): void => {
    if (compiler.isIdentifier(node)) return void into?.add(node.text);
    const name = into === undefined ? declaredName(compiler, node) : undefined;
    const own = name === undefined ? into : mentions.getOrInsert(name, new Set());
    compiler.forEachChild(node, (child) => visit(child, own));
  };
  for (const source of sources) visit(source, undefined);
  return mentions;
}

function declaredName(compiler: typeof ts, node: ts.Node): string | undefined {
  const declares = compiler.isInterfaceDeclaration(node) || compiler.isClassDeclaration(node) ||
    compiler.isTypeAliasDeclaration(node) || compiler.isFunctionDeclaration(node) ||
    compiler.isVariableDeclaration(node) || compiler.isImportSpecifier(node) || compiler.isExportSpecifier(node);
  return declares && node.name !== undefined && compiler.isIdentifier(node.name) ? node.name.text : undefined;
}
