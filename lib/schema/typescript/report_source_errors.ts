import { findAbove, FOREIGN_SOURCE, objectionToPackage } from "../../host/file_trust/mod.ts";
import { isOwnFile, type ReadContext } from "./read_context.ts";
import { macroImports } from "./program/bun_macro_imports.ts";

/** Reports syntax errors in the user's files. */
export function reportSyntaxErrors({ compiler, source, problems }: ReadContext): void {
  for (const file of source.ownFiles) {
    for (const { start, length, messageText } of source.program.getSyntacticDiagnostics(file)) {
      problems.addAt(file, start, length, { message: compiler.flattenDiagnosticMessageText(messageText, " ") });
    }
  }
}

/** Reports imports of files that other users have put into shared folders, since the service would run their code. */
export function reportForeignImports({ source, problems }: ReadContext): void {
  for (const { node, path } of source.foreign) {
    problems.addOn(node, { message: `refusing to import ${path}`, hint: FOREIGN_SOURCE });
  }
}

/** Reports services that are imported as Bun's macros: the bundler cannot call them. */
export function reportMacrosOfServices({ compiler, source, problems }: ReadContext): void {
  for (const file of source.ownFiles) {
    for (const { declaration: { moduleSpecifier }, specifier } of macroImports(compiler, file)) {
      if (!specifier.startsWith("cell:")) continue;
      problems.addOn(moduleSpecifier, {
        message: `${specifier} is a service, and cannot be imported as one of Bun's macros`,
        hint: `write /** @expand ${
          specifier.slice("cell:".length)
        }.MACRO */ above an exported interface, or import it without the attribute to call it`,
      });
    }
  }
}

/** Reports imports that resolve to neither a file nor a `declare module`. */
export function reportUnresolvedImports(context: ReadContext): void {
  const { compiler, checker, source, problems } = context;
  if (source.unresolved.length === 0) return;
  const ambient = checker.getAmbientModules().map((module) => module.name.slice(1, -1));
  const isAmbient = (specifier: string): boolean =>
    ambient.some((pattern) => pattern === specifier || pattern.includes("*") && new Bun.Glob(pattern).match(specifier));
  for (const { specifier, node, file } of source.unresolved) {
    // The compiler synthesizes an import of the JSX runtime, which has no source position and needs no types.
    if (node.pos < 0) continue;
    const isStatic = compiler.isImportDeclaration(node.parent) || compiler.isExportDeclaration(node.parent);
    if (!isStatic || !isOwnFile(context, file) || isAmbient(specifier)) continue;
    problems.hasUnknownModule = true;
    problems.addOn(node, {
      message: `cannot find the module "${specifier}"`,
      hint: /^[./]/.test(specifier)
        ? "there is no such file"
        : hintForPackage(specifier, file.fileName, source.entry.fileName),
    });
  }
}

function hintForPackage(specifier: string, importer: string, entry: string): string {
  if (specifier === "cell/test") return "only tests can import it: run the file with cell test";
  const objection = objectionToPackage(specifier, importer, entry);
  if (objection !== undefined) return objection;
  // The specifier may also be a path alias from a tsconfig.json that was ignored as untrusted.
  return ["install the package beside the service", ...findAbove(entry, "tsconfig.json").passedOver].join(". ");
}
