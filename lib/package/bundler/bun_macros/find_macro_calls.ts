import { dirname } from "node:path";
import type ts from "typescript";
import { orElse } from "../../../base/mod.ts";
import { macroImports } from "../../../schema/typescript/mod.ts";
import { displayPath } from "../../../host/sys/mod.ts";
import { isRefusedMacro } from "../run_bundler.ts";

/** A source file that calls Bun's macros. */
export interface MacroFile {
  readonly text: string;
  readonly imports: readonly ImportedMacros[];
}

/** One import of macros. */
export interface ImportedMacros {
  /** The offsets of the specifier and the attributes in the text. */
  readonly start: number;
  readonly end: number;
  /** The file that exports the macros, or undefined if it cannot be resolved. */
  readonly module: string | undefined;
}

/**
 * Returns the positions of macro calls as FILE:LINE, without running them. It uses the runtime's parser, so it finds
 * every syntax.
 */
export function macroCalls(path: string, text: string): string[] {
  try {
    const loader = /\.[cm]?ts$/.test(path) ? "ts" : "tsx";
    new Bun.Transpiler({ loader, macro: false as never }).transformSync(text);
    return [];
  } catch (thrown) {
    // The bundler reports the other mistakes.
    const errors: unknown[] = thrown instanceof AggregateError ? thrown.errors : [thrown];
    return errors.filter((error) => error instanceof BuildMessage).filter(isRefusedMacro)
      .map(({ position }) => `${displayPath(path)}:${position?.line ?? 1}`);
  }
}

/** Finds the imports of macros in a text. */
export function readMacroFile(compiler: typeof ts, path: string, text: string): MacroFile {
  const file = compiler.createSourceFile(path, text, compiler.ScriptTarget.ESNext);
  const imports = macroImports(compiler, file).map(({ declaration: { moduleSpecifier, attributes }, specifier }) => ({
    start: moduleSpecifier.getStart(file),
    end: (attributes ?? moduleSpecifier).end,
    module: moduleOf(specifier, path),
  }));
  return { text, imports };
}

function moduleOf(specifier: string, importer: string): string | undefined {
  // The bundler reports an unresolved import.
  const path = orElse(() => Bun.resolveSync(specifier, dirname(importer)), "");
  return path.startsWith("/") ? path : undefined;
}
