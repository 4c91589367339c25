import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { CACHE_DIRECTORY, runTool } from "./build_native_competitors.ts";

/** The path of a program of conda-forge. It is installed once, and stays between runs. Throws like `runTool`. */
export async function condaProgram(program: string, packageSpec: string = program): Promise<string> {
  const folder = join(CACHE_DIRECTORY, program);
  const path = join(folder, "bin", program);
  if (existsSync(path)) return path;
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  await runTool(["micromamba", "create", "-y", "-p", folder, "-c", "conda-forge", packageSpec], CACHE_DIRECTORY);
  return path;
}
