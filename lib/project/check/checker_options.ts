import { join } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import { installedPackages, type ProjectConfig } from "../editor_setup/mod.ts";
import type { Problem } from "./problem.ts";

/**
 * The compiler options to unset: output options, which a check does not need, and options that TypeScript 7 has
 * removed.
 */
const UNSET = [
  "baseUrl",
  "composite",
  "declaration",
  "declarationDir",
  "declarationMap",
  "downlevelIteration",
  "emitDeclarationOnly",
  "ignoreDeprecations",
  "incremental",
  "isolatedDeclarations",
  "outDir",
  "outFile",
  "rootDir",
  "tsBuildInfoFile",
  "alwaysStrict",
  "allowSyntheticDefaultImports",
  "esModuleInterop",
];
/** Matches the checker's errors about options that only TypeScript 5 knows. */
const OUTDATED = new RegExp(
  "^Unknown compiler option '(?:charset|importsNotUsedAsValues|keyofStringsOnly|noImplicitUseStrict|" +
    "noStrictGenericChecks|out|preserveValueImports|suppress(?:ExcessProperty|ImplicitAnyIndex)Errors)'",
);
/** `ScriptTarget.ES3` and `ModuleKind.None`, which the checker has no name for. */
const UNNAMED = { target: 0, module: 0 };

/**
 * Returns overrides for a project's compiler options, so that the checker (TypeScript 7) reads a tsconfig.json for
 * TypeScript 5 with its old meaning. Null unsets an option. `source` is a file of the project.
 */
export function checkerOptions({ compiler, options }: ProjectConfig, source: string): Record<string, unknown> {
  const { ModuleKind, ModuleResolutionKind, ScriptTarget } = compiler;
  const { baseUrl, module, moduleResolution, target } = options;
  const changed: Record<string, unknown> = Object.fromEntries(UNSET.map((name) => [name, null]));
  // Skip checking declaration files, because Bun's type declarations may conflict with the project's.
  changed["skipLibCheck"] = true;
  if (baseUrl !== undefined) {
    const paths = Object.entries({ "*": ["*"], ...options.paths });
    changed["paths"] = Object.fromEntries(
      paths.map(([name, list]) => [name, list.map((one) => one.startsWith("/") ? one : join(baseUrl, one))]),
    );
  }
  const isOldResolution = moduleResolution !== undefined && moduleResolution <= ModuleResolutionKind.Node10;
  const isOldModule = module !== undefined && module < ModuleKind.ES2015;
  if (isOldResolution || isOldModule) Object.assign(changed, { module: "preserve", moduleResolution: "bundler" });
  if (target !== undefined && target < ScriptTarget.ES2022) {
    // Check against ESNext, because the code runs on Bun whatever target the project's own build has.
    Object.assign(changed, { target: "esnext", useDefineForClassFields: options.useDefineForClassFields ?? false });
  }
  if (usesTypeScript5(source)) {
    changed["strict"] = options.strict ?? false;
    changed["noUncheckedSideEffectImports"] = options.noUncheckedSideEffectImports ?? false;
  }
  return changed;
}

/** Whether a problem is only about a compiler option that older TypeScript versions accept. */
export function isOutdatedOption({ message }: Problem, { options }: ProjectConfig): boolean {
  const [, name] = /^Argument for '--(target|module)' option/.exec(message) ?? [];
  return OUTDATED.test(message) || (name !== undefined && options[name] === UNNAMED[name as keyof typeof UNNAMED]);
}

/**
 * Whether the project uses TypeScript 5 or older, where by default `strict` is off and all installed types are
 * included.
 */
export function usesTypeScript5(source: string): boolean {
  const manifests = installedPackages(source).flatMap((path) =>
    textIfReadable(join(path, "typescript/package.json")) ?? []
  );
  return /"version":\s*"[1-5]\./.test(manifests[0] ?? "");
}
