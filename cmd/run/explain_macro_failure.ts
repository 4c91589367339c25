import { throwMacroFailure } from "../../lib/package/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";

/**
 * Rethrows the error of a file that failed to run. If the runtime dropped a macro's message, throws an error with that
 * message instead.
 */
export async function failWith(error: unknown, file: string): Promise<never> {
  const commands = { schemaCommand: selfCommand("__schema"), macroCommand: selfCommand("__macros") };
  if (error instanceof Error) await throwMacroFailure(file, error, commands);
  throw error;
}
