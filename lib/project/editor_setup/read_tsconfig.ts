import { dirname } from "node:path";
import type ts from "typescript";
import { loadCompiler } from "../../schema/typescript/mod.ts";

/** A parsed tsconfig.json, with `extends` resolved. */
export interface ProjectConfig {
  readonly path: string;
  readonly compiler: typeof ts;
  readonly options: ts.CompilerOptions;
  /** The absolute paths of the files that the configuration includes. */
  readonly fileNames: readonly string[];
}

/** Reads a tsconfig.json and ignores its errors, which the type checker reports. */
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
