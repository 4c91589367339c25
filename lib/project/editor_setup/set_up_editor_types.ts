import { configFileOf } from "../../schema/typescript/mod.ts";
import { writeSdkDeclaration } from "./declaration_files.ts";
import { type EditorTypes, pointToTypes } from "./types_reference_file.ts";
import { readProjectConfig } from "./read_tsconfig.ts";

/**
 * Makes "cell" and the current declarations in `.cell/types` visible to tsc and editors. Returns the files written, and
 * any advice.
 */
export async function setUpEditorTypes(project: string, source: string): Promise<EditorTypes> {
  writeSdkDeclaration(project);
  const configFile = configFileOf(source);
  return configFile === undefined ? {} : await pointToTypes(project, await readProjectConfig(configFile), source);
}
