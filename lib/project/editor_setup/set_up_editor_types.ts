import { configFileOf } from "../../schema/typescript/mod.ts";
import { writeSdkDeclaration } from "./declaration_files.ts";
import { type EditorTypes, pointToTypes } from "./types_reference_file.ts";
import { readProjectConfig } from "./read_tsconfig.ts";

/** Lets tsc and editors see "cell" and the present declarations of `.cell/types`. Returns what that took. */
export async function setUpEditorTypes(project: string, source: string): Promise<EditorTypes> {
  writeSdkDeclaration(project);
  const configFile = configFileOf(source);
  return configFile === undefined ? {} : await pointToTypes(project, await readProjectConfig(configFile), source);
}
