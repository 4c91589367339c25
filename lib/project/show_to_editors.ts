import { configFileOf } from "../schema/typescript/mod.ts";
import { writeSdkDeclaration } from "./declarations.ts";
import { pointToTypes } from "./editor_types.ts";
import { readProjectConfig } from "./project_config.ts";

/** Lets tsc and editors see "cell" and the present declarations of `.cell/types`. Returns advice if the user has to help. */
export async function showToEditors(project: string, source: string): Promise<string | undefined> {
  writeSdkDeclaration(project);
  const configFile = configFileOf(source);
  if (configFile === undefined) return undefined;
  return (await pointToTypes(project, await readProjectConfig(configFile), source)).advice;
}
