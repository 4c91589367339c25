import { configFileOf } from "../schema/typescript/mod.ts";
import { writeSdkDeclaration } from "./declarations.ts";
import { type EditorTypes, pointToTypes } from "./editor_types.ts";
import { readProjectConfig } from "./project_config.ts";

/** Lets tsc and editors see "cell" and the present declarations of `.cell/types`. Returns what that took. */
export async function showToEditors(project: string, source: string): Promise<EditorTypes> {
  writeSdkDeclaration(project);
  const configFile = configFileOf(source);
  return configFile === undefined ? {} : await pointToTypes(project, await readProjectConfig(configFile), source);
}
