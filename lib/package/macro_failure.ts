import { readSource } from "../service/mod.ts";
import type { BuildOptions } from "./build_package.ts";
import { bundle } from "./bundle.ts";
import { isMacroFailure } from "./run_bundler.ts";

/**
 * For a file that has failed to run with `error`: if one of Bun's macros is the reason, runs them again as a build does, and
 * throws the error with the macro's message. Returns otherwise.
 */
export async function throwMacroFailure(
  file: string,
  error: Error,
  { schemaCommand, macroCommand }: Required<Pick<BuildOptions, "schemaCommand" | "macroCommand">>,
): Promise<void> {
  if (!isMacroFailure(error.message)) return;
  const { runtimeOptions = {} } = await readSource(file, "script", schemaCommand);
  await bundle(file, runtimeOptions, macroCommand);
}
