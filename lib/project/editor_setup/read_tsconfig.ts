import { dirname } from "node:path";
import type ts from "typescript";
import { loadCompiler } from "../../schema/typescript/mod.ts";

/** A tsconfig.json with all that it extends. */
export interface ProjectConfig {
  readonly path: string;
  readonly compiler: typeof ts;
  readonly options: ts.CompilerOptions;
  /** The absolute paths of the files that the configuration includes. */
  readonly fileNames: readonly string[];
}

/** Reads a tsconfig.json as far as it can be read; the type checker reports what is wrong with it. */
export async function readProjectConfig(path: string): Promise<ProjectConfig> {
  const compiler = await loadCompiler();
  const { config } = compiler.readConfigFile(path, compiler.sys.readFile);
  const { options, fileNames } = compiler.parseJsonConfigFileContent(
    config ?? {},
    compiler.sys,
    dirname(path),
    undefined,
    path,
  );
  return { path, compiler, options, fileNames };
}
