import { dirname, resolve } from "node:path";
import { builtinModules } from "node:module";
import type ts from "typescript";
import { UntrustedImports } from "../../../host/file_trust/mod.ts";
import {
  assetFile,
  isVirtual,
  remoteFile,
  RUNTIME_TYPES_FOLDER,
  SDK_FILE,
  untypedModuleFile,
} from "./virtual_files.ts";

/** An import that resolves to no file. */
export interface UnresolvedImport {
  specifier: string;
  node: ts.StringLiteralLike;
  file: ts.SourceFile;
}

/** An import of an untrusted file, which another user has put into a shared folder. */
export interface ForeignImport extends UnresolvedImport {
  path: string;
}

type Resolved = ts.ResolvedModuleWithFailedLookupLocations;

/** Resolves imports as TypeScript does, except for the modules that the binary provides itself. */
export class ModuleResolution {
  /** Imports that resolved to no file. An ambient declaration may still cover them. */
  readonly unresolved: UnresolvedImport[] = [];
  readonly foreign: ForeignImport[] = [];
  /** Whether a module of Node or Bun was imported. */
  usesRuntimeModules = false;
  private readonly cache: ts.ModuleResolutionCache;
  private readonly foreignSources: UntrustedImports;

  constructor(
    private readonly compiler: typeof ts,
    private readonly options: ts.CompilerOptions,
    private readonly host: ts.ModuleResolutionHost,
    private readonly hasRuntimeTypes: boolean,
    entry: string,
  ) {
    this.cache = compiler.createModuleResolutionCache(dirname(entry), (path) => path, options);
    this.foreignSources = new UntrustedImports(entry);
  }

  /** For `CompilerHost.resolveModuleNameLiterals`. */
  modules(literals: readonly ts.StringLiteralLike[], containingFile: string, file: ts.SourceFile): Resolved[] {
    return literals.map((node) => {
      const resolution = this.module(node.text, containingFile, file, node);
      if (resolution.resolvedModule === undefined && !isRuntimeModule(node.text)) {
        this.unresolved.push({ specifier: node.text, node, file });
      }
      const path = resolution.resolvedModule?.resolvedFileName;
      // Untrusted packages are hidden from resolution, so they need no check here.
      if (path !== undefined && !isVirtual(path) && !path.includes("/node_modules/") && this.foreignSources.has(path)) {
        this.foreign.push({ specifier: node.text, node, file, path });
      }
      return resolution;
    });
  }

  /** For `CompilerHost.resolveTypeReferenceDirectiveReferences`: `/// <reference types="..." />`. */
  typeReferences(
    references: readonly (ts.FileReference | string)[],
    containingFile: string,
  ): ts.ResolvedTypeReferenceDirectiveWithFailedLookupLocations[] {
    return references.map((reference) => {
      const name = typeof reference === "string" ? reference : reference.fileName;
      if (name === "node" || name === "bun") {
        // The types of Node and Bun are too large to load just because a package references them.
        if (!this.hasRuntimeTypes) return { resolvedTypeReferenceDirective: undefined };
        const folder = name === "node" ? "@types/node" : "bun-types";
        const resolvedFileName = `${RUNTIME_TYPES_FOLDER}/${folder}/index.d.ts`;
        return { resolvedTypeReferenceDirective: { primary: false, resolvedFileName } };
      }
      return this.compiler.resolveTypeReferenceDirective(name, containingFile, this.options, this.host);
    });
  }

  private module(specifier: string, containingFile: string, file: ts.SourceFile, node: ts.StringLiteralLike): Resolved {
    if (specifier === "cell") return this.found(SDK_FILE);
    if (specifier.startsWith("cell:")) return this.found(remoteFile(specifier.slice("cell:".length)));
    if (isRuntimeModule(specifier)) {
      if (!isVirtual(containingFile)) this.usesRuntimeModules = true;
      return this.hasRuntimeTypes ? { resolvedModule: undefined } : this.found(untypedModuleFile(specifier));
    }
    if (containingFile.startsWith(`${RUNTIME_TYPES_FOLDER}/`) && !specifier.startsWith(".")) {
      const path = `${RUNTIME_TYPES_FOLDER}/${specifier}`;
      const candidate = [`${path}/index.d.ts`, `${path}.d.ts`].find((name) => this.host.fileExists(name));
      return candidate === undefined ? { resolvedModule: undefined } : this.found(candidate);
    }
    const mode = this.compiler.getModeForUsageLocation(file, node, this.options);
    const resolution = this.compiler.resolveModuleName(
      specifier,
      containingFile,
      this.options,
      this.host,
      this.cache,
      undefined,
      mode,
    );
    // Treat an existing file that TypeScript cannot resolve as an asset, such as a text or an image, which the
    // runtime's bundler can import.
    if (
      resolution.resolvedModule === undefined && specifier.startsWith(".") &&
      this.host.fileExists(resolve(dirname(containingFile), specifier))
    ) return this.found(assetFile(specifier));
    return resolution;
  }

  private found(resolvedFileName: string): Resolved {
    return {
      resolvedModule: { resolvedFileName, extension: this.compiler.Extension.Dts, isExternalLibraryImport: true },
    };
  }
}

/** Whether an import names a module of Node or Bun. */
export function isRuntimeModule(specifier: string): boolean {
  return /^(node|bun):|^bun$/.test(specifier) || builtinModules.includes(specifier);
}
