import type ts from "typescript";

/** The specifier prefix that Bun accepts in place of `with { type: "macro" }`. */
const PREFIX = "macro:";

/** An import of Bun's macros. */
export interface MacroImport {
  readonly declaration: ts.ImportDeclaration;
  /** The module, without "macro:". */
  readonly specifier: string;
}

/** The imports of a file that have `with { type: "macro" }`, in any spelling. */
export function macroImports(compiler: typeof ts, file: ts.SourceFile): MacroImport[] {
  return file.statements.filter(compiler.isImportDeclaration).flatMap((declaration) => {
    const { moduleSpecifier, attributes } = declaration;
    if (!compiler.isStringLiteral(moduleSpecifier)) return [];
    const { text } = moduleSpecifier;
    if (text.startsWith(PREFIX)) return [{ declaration, specifier: text.slice(PREFIX.length) }];
    const isMacro = attributes?.elements.some(({ name, value }) =>
      name.text === "type" && compiler.isStringLiteral(value) && value.text === "macro"
    );
    return isMacro ? [{ declaration, specifier: text }] : [];
  });
}
